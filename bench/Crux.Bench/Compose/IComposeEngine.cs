using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>What runs a Compose file on one host of a lab.</summary>
internal interface IComposeEngine : IAsyncDisposable
{
    /// <summary>The lab's folder, in which the commands find their files.</summary>
    LabDirectory Directory { get; }

    /// <summary>Starts the command that brings a project up.</summary>
    /// <param name="waits">Whether it returns only when all services are ready.</param>
    LabProcess Up(string file, bool waits);

    /// <summary>Starts the command that removes a project. It returns when the containers are gone.</summary>
    LabProcess Down(string file);

    /// <summary>Starts a script on its host, in which its own command works.</summary>
    LabProcess Start(string script);

    /// <summary>Makes an OCI layout in the lab's folder available under a name on Docker Hub or on registry.example.</summary>
    Task AddImageAsync(string layout, string tag, CancellationToken cancellationToken);

    /// <summary>The engine's daemons. All of its other processes are below them.</summary>
    IReadOnlyList<int> FindDaemons();
}
