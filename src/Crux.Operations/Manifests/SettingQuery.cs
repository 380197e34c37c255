using Crux.Cli.Text;

namespace Crux.Cli.Manifests;

/// <summary>One key of an application's configuration.</summary>
internal sealed record SettingQuery(string App, string Key);
