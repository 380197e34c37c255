using Crux.Khan;
using Crux.Khan.Model;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>How many instances a service is to have.</summary>
public sealed record ScaleRequest(string Service, int Count, bool IsDryRun, ApplyTerms Terms);
