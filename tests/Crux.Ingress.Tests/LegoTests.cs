using Crux.Ingress.Certificates;

namespace Crux.Ingress.Tests;

public sealed class LegoTests
{
    /// <summary>Stands in for lego 5, which Debian does not have, with the files and messages that its source has. It calls nobody.</summary>
    private const string Lego5 = """
        #!/bin/sh
        PATH=/usr/bin:/bin
        account=accounts/acme.example_14000/ops@shop.example
        key=$account/ops@shop.example.key
        case "$*" in
          'run --help') echo '--account-id string' ;;
          '--log.format=json accounts register --path='*) mkdir -p $account; printf registered >$key ;;
          '--log.format=json run --path='*' --domains=*.shop.example --dns=rfc2136 --dns.resolvers=192.0.2.1:53')
            grep -q '"keyType":"EC256"' $account/account.json || exit 2
            if [ "$(cat $key)" != registered ]; then
              echo '{"level":"ERROR","msg":"Error","error":"acme: error: 400 :: urn:ietf:params:acme:error:accountDoesNotExist :: none"}'
              exit 1
            fi
            mkdir certificates; printf chain >certificates/_.shop.example.crt; printf $RFC2136_TSIG_SECRET >certificates/_.shop.example.key ;;
          *) exit 2 ;;
        esac
        """;

    [Theory]
    [InlineData("unknown", 1)]
    [InlineData("registered", 0)]
    public async Task Lego_5_keeps_an_account_that_the_authority_knows_and_replaces_another(string key, int adoptions)
    {
        var folder = Directory.CreateTempSubdirectory("crux-lego").FullName;
        File.WriteAllText($"{folder}/lego", Lego5);
        File.SetUnixFileMode($"{folder}/lego", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var dns = new DnsChallenge(
            "rfc2136",
            Of("LEGO_DNS_RESOLVERS", "192.0.2.1:53"),
            Of("rfc2136_tsig_secret", "s3cret\n")
        );
        List<string> adopted = [];

        var files = await new Lego($"{folder}/work", $"{folder}/lego").OrderAsync(
            new("https://acme.example:14000/dir", "ops@shop.example", "*.shop.example", dns),
            key,
            registered =>
            {
                adopted.Add(registered);
                return Task.FromResult(registered);
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(("chain", "s3cret"), files);
        Assert.Equal(Enumerable.Repeat("registered", adoptions), adopted);
        Assert.False(Directory.Exists($"{folder}/work"));
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void The_reason_in_the_log_of_lego_5_has_no_secret() =>
        Assert.Equal(
            "duckdns: GET /update?token=(secret): 403",
            Lego.FindReason(
                """
                {"time":"2027-01-01T10:00:00Z","level":"ERROR","msg":"Error","error":"obtain certificate:\nduckdns: GET /update?token=a%2Bb%26: 403\n"}
                {"time":"2027-01-01T10:00:00Z","level":"INFO","msg":"Cleaning up"}
                """,
                new("duckdns", new Dictionary<string, string>(), Of("DUCKDNS_TOKEN", "a+b&"))
            )
        );

    [Theory]
    [InlineData("LD_PRELOAD")]
    [InlineData("PATH")]
    [InlineData("lego_deploy_hook")]
    [InlineData("HTTPREQ_PASSWORD_FILE")]
    public void No_setting_can_make_lego_run_a_program_or_read_a_file(string name) =>
        Assert.Throws<FormatException>(() => new DnsChallenge("httpreq", Of(name, "x"), Of("HTTPREQ_ENDPOINT", "x")));

    private static Dictionary<string, string> Of(string name, string value) => new() { [name] = value };
}
