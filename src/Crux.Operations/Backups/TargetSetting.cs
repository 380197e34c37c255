using Google.Protobuf;
using Crux.Node.Security;
using Crux.Backups;
using System.Text;
using System.Security.Cryptography;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Cli.Info;
using Crux.Cli.Manifests;
using Crux.Khan.Model;

namespace Crux.Cli.Backups;

/// <summary>Where backups go, and when.</summary>
/// <param name="Keep">How many scheduled snapshots of each part stay.</param>
internal sealed record TargetSetting(TargetPlace Place, string Cron, string Zone, int Keep);
