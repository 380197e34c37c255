using Crux.Cli.Json;
using Crux.Node.Security;

namespace Crux.Cli.Commands;

/// <summary>The name of new key files, and the folder that gets them.</summary>
internal sealed record NewKeyFiles(string Name, string Folder);
