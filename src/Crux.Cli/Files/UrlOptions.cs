using System.CommandLine;
using Crux.Cli.Running;
using Crux.Operations.Files;

namespace Crux.Cli.Files;

/// <summary>The options of a command that reads a URL.</summary>
internal sealed class UrlOptions
{
    public Option<string?> Sum { get; } =
        new("--sha256") { Description = "The checksum that the URL's content must have", HelpName = "SUM" };

    public Option<string?> Endpoint { get; } =
        new Option<string?>("--endpoint")
        {
            Description = "The server of an s3:// URL; also AWS_ENDPOINT_URL. Default: Amazon's",
            HelpName = "URL",
        };

    public Option<string?> Ca { get; } =
        new Option<string?>("--ca")
        {
            Description = "The root certificates to trust for the URL, in PEM",
            HelpName = "FILE",
        };

    public UrlSource Read(Values values, string url) =>
        new(
            url,
            values.Get(Sum) is { } sum ? FilesCommand.ParseSum(sum) : null,
            values.GetNonEmpty(Endpoint),
            values.GetNonEmpty(Ca)
        );
}
