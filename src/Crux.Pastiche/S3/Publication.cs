using Crux.Contracts.Files;
using Crux.Contracts.Info;

namespace Crux.Pastiche.S3;

/// <summary>A program that is ready to be published, in the transaction that stores its object.</summary>
/// <param name="Archive">Its file, which the caller releases if it commits nothing.</param>
/// <param name="PlanAsync">What to commit now. It throws <see cref="InvalidDataException"/> if the name has been taken meanwhile.</param>
/// <param name="FinishAsync">To run after the commit. It fails only if it is cancelled.</param>
public sealed record Publication(
    Checksum Archive,
    Func<CancellationToken, Task<InfoTransaction>> PlanAsync,
    Func<CancellationToken, Task> FinishAsync
);
