namespace Crux.Cli.Tests.Api;

/// <summary>What each route of the API does. A new route needs an entry here.</summary>
internal static class RouteExamples
{
    /// <summary>The commands that change nothing.</summary>
    public static readonly string[] Reading =
    [
        "plan",
        "ps",
        "logs",
        "why",
        "status",
        "update status",
        "update history",
        "import",
        "hold",
        "khan check",
        "lists",
        "history",
        "jobs",
        "ingress",
        "ingress ca",
        "muster",
        "services",
        "lookup",
        "health",
        "whatif any",
        "whatif lose",
        "whatif drain",
        "flock show",
        "node safe-to-stop",
        "node list",
        "operator list",
        "horde list",
        "horde show",
        "horde operator list",
        "horde peer list",
        "trust rules",
        "trust why",
        "trust log",
        "key show",
        "audit",
        "alert ls",
        "check",
        "doctor",
        "events",
        "top",
        "calls",
        "members",
        "leader",
        "boot",
        "watch",
        "log list",
        "manifest get",
        "manifest export",
        "manifest history",
        "manifest explain",
        "manifest list",
        "volume ls",
        "volume snapshots",
        "backup status",
        "backup ls",
        "info get",
        "info list",
        "info watch",
        "info status",
        "files ls",
        "files where",
        "s3 endpoints",
        "s3 key ls",
    ];

    /// <summary>Each other command with values that make it change something. In this order they all succeed.</summary>
    public static IEnumerable<(string Verb, object Values)> Working(Func<string, string> read)
    {
        const string Script = "#!/bin/sh\n";
        var sum = $"sha256:{Convert.ToHexStringLower(global::System.Security.Cryptography.SHA256.HashData("text"u8))}";
        var list = "run web1_1 x1 where name == \"none\"\nonce job1 where name == \"none\" { exec \"/bin/true\" }\n";
        return
        [
            ("publish", new { path = new { name = "web", text = Script }, @as = "web1_1" }),
            ("publish", new { path = new { name = "web", text = Script + "#" }, @as = "web1_2" }),
            ("publish", new { path = new { name = "web", text = Script + "##" }, @as = "web1_3" }),
            ("apply", new { file = new { name = "shop.khan", text = list } }),
            ("scale", new { service = "web1", count = 2 }),
            (
                "apply",
                new { file = new { name = "shop.khan", text = list.Replace("x1", "x3", StringComparison.Ordinal) } }
            ),
            ("rollback", new { list = "shop", to = 1 }),
            ("restart", new { service = "web1" }),
            ("update", new { api = "web1", to = "web1_2" }),
            ("job run", new { job = "job1" }),
            ("rebalance", new { }),
            ("node drain", new { node = "n1" }),
            ("node undrain", new { node = "n1" }),
            ("delete", new { list = "shop" }),
            ("muster rm", new { instance = "web1_3" }),
            ("muster keep", new { count = 5 }),
            ("manifest set", new { app = "web1", keyValue = new[] { "a=1", "b=2" } }),
            ("manifest unset", new { app = "web1", key = new[] { "b" } }),
            ("manifest import", new { app = "web1", file = new { name = "a.json", text = "{\"c\": 3}" } }),
            ("manifest revert", new { app = "web1", version = 1 }),
            (
                "secret set",
                new
                {
                    app = "web1",
                    key = "word",
                    input = "hush",
                }
            ),
            ("secret allow", new { app = "web1", all = true }),
            ("manifest delete", new { app = "web1", force = true }),
            ("info put", new { key = "word", value = "one" }),
            ("info txn", new { put = new[] { "word=two" } }),
            ("info delete", new { key = "word" }),
            ("info check", new { }),
            ("files put", new { file = new { name = "a", text = "text" } }),
            ("files preload", new { sum }),
            ("files pin", new { sum }),
            ("files unpin", new { sum }),
            ("files verify", new { sum }),
            ("files rm", new { sum }),
            ("node set", new { keyValue = new[] { "edge=yes" } }),
            ("node unset", new { key = new[] { "edge" } }),
            ("node assign", new { nodeKeyValue = new[] { "n1", "team=blog" } }),
            ("node disk", new { node = "n1", prune = true }),
            ("log set", new { categoryLevelForTime = new[] { "Crux=Debug" } }),
            (
                "ingress cert put",
                new
                {
                    file = new { name = "a.pem", text = read("a.pem") },
                    key = new { name = "a.key", text = read("a.key") },
                }
            ),
            ("ingress cert rm", new { name = "shop.example" }),
            ("horde create", new { name = "blog", nodes = "all" }),
            ("horde set", new { name = "blog", instances = 4 }),
            (
                "horde operator add",
                new
                {
                    name = "otto",
                    role = "view",
                    key = read("otto.operator.pub"),
                    allHordes = true,
                }
            ),
            ("horde operator remove", new { name = "otto", allHordes = true }),
            ("horde delete", new { name = "blog" }),
            (
                "operator add",
                new
                {
                    name = "otto",
                    role = "operate",
                    key = read("otto.operator.pub"),
                }
            ),
            ("operator remove", new { name = "otto" }),
            ("trust allow", new { from = "web1", to = "db1" }),
            ("trust deny", new { from = "web2", to = "db1" }),
            ("trust mode", new { mode = "warn" }),
            (
                "trust revoke",
                new
                {
                    node = "n1",
                    service = "web1",
                    forGood = true,
                }
            ),
            ("trust restore", new { node = "n1", service = "web1" }),
            ("trust rotate", new { }),
            ("node admission", new { mode = "approve", expect = 1 }),
            ("key rotate", new { }),
        ];
    }

    /// <summary>Those that need more than one idle node to succeed. Their values get as far as the node lets them.</summary>
    public static IEnumerable<(string Verb, object Values)> Failing()
    {
        var stranger = new string('a', 32);
        return
        [
            ("exec", new { service = "web1", command = new[] { "true" } }),
            (
                "exec",
                new
                {
                    service = "web1",
                    command = new[] { "true" },
                    fresh = true,
                }
            ),
            ("cp", new { service = "web1", path = "/tmp" }),
            ("run", new { path = new { name = "one", text = "#!/bin/sh\n" }, @as = "--" }),
            ("update pause", new { service = "web1" }),
            ("update resume", new { service = "web1" }),
            ("update promote", new { service = "web1" }),
            ("update revert", new { service = "web1" }),
            ("hold release", new { }),
            ("alert test", new { name = "phone" }),
            ("alert mute", new { name = "phone", @for = "2h" }),
            ("alert rm", new { name = "phone" }),
            ("muster approve", new { instance = "web1_1" }),
            ("ingress cert renew", new { name = "shop.example" }),
            ("secret unlock", new { }),
            ("flock seal", new { expect = 2 }),
            ("flock absorb", new { uuid = stranger }),
            ("flock accept-loss", new { }),
            ("flock refound", new { }),
            ("node forget", new { node = "n1" }),
            ("node approve", new { node = stranger }),
            ("node deny", new { node = stranger }),
            ("node revoke", new { node = stranger }),
            ("horde peer accept", new { name = "east", file = new { name = "a", text = "none" } }),
            ("horde peer set", new { name = "east", export = new[] { "db1" } }),
            ("horde peer remove", new { name = "east" }),
            ("trust drop", new { id = "none" }),
            ("trust learn", new { accept = true }),
            ("volume move", new { volume = "db1.0", to = "n1" }),
            ("volume promote", new { volume = "db1.0.data", node = "n1" }),
            ("volume rm", new { volume = "db1.0.data" }),
            ("volume snapshot", new { volume = "db1.0" }),
            ("volume restore", new { volume = "db1.0" }),
            ("backup target rm", new { }),
            ("backup target claim", new { }),
            ("backup now", new { }),
            ("backup verify", new { }),
            ("backup rm", new { id = "abcdef12" }),
            ("info restore", new { file = new { name = "a", text = "none" } }),
            ("info keepers", new { auto = true }),
            ("s3 key new", new { name = "ci" }),
            ("s3 key share", new { name = "ci" }),
            ("s3 key rm", new { name = "ci" }),
        ];
    }
}
