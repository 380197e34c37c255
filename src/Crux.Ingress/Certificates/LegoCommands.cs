using System.Text.Json.Nodes;

namespace Crux.Ingress.Certificates;

/// <summary>The arguments and files of one order, which differ between lego 4 and lego 5. It does no IO.</summary>
internal sealed class LegoCommands(string folder, LegoOrder order, bool isVersion5)
{
    private readonly Uri _server = new(order.Directory);

    public string AccountFolder => Path.Combine(folder, "accounts", _server.Authority.Replace(':', '_'), order.Email);

    public string AccountKeyFile => Path.Combine(AccountFolder, isVersion5 ? "" : "keys", $"{order.Email}.key");

    /// <summary>Without its ending, which is <c>.crt</c> for the chain and <c>.key</c> for the key.</summary>
    public string CertificateFile => Path.Combine(folder, "certificates", order.Host.Replace('*', '_'));

    /// <summary>The text of <c>account.json</c>, without which lego 5 replaces the key. With it, it looks the account up by that key.</summary>
    public string AccountJson =>
        new JsonObject
        {
            ["id"] = order.Email,
            ["email"] = order.Email,
            ["keyType"] = "EC256",
            ["server"] = Server,
        }.ToJsonString();

    /// <summary>Only for lego 5. It makes a new key.</summary>
    public string[] Register => ["--log.format=json", "accounts", "register", .. AccountFlags];

    public string[] Run
    {
        get
        {
            // Nobody reads what it writes to the web root: the gateways compute their answers.
            string[] challenge = order.Dns is { } dns
                ? [$"--dns={dns.Provider}", .. dns.Resolvers.Select(server => $"--dns.resolvers={server}")]
                : ["--http", $"--http.webroot={folder}"];
            string[] flags = [.. AccountFlags, $"--domains={order.Host}", .. challenge];
            return isVersion5 ? ["--log.format=json", "run", .. flags] : [.. flags, "run"];
        }
    }

    private string Server => _server.GetLeftPart(UriPartial.Query);

    private string[] AccountFlags =>
        [$"--path={folder}", $"--server={Server}", $"--email={order.Email}", "--accept-tos", "--key-type=ec256"];

    /// <summary>The version that a build prints may be just "dev", so the flags decide.</summary>
    /// <param name="help">What <c>lego run --help</c> prints.</param>
    public static bool IsVersion5(string help) => help.Contains("--account-id", StringComparison.Ordinal);
}
