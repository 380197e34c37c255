using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Crux.Bench.Files;

/// <summary>An S3 server on the loopback address of the first host, and curl as its client. All requests are about one bucket.</summary>
internal sealed class S3Server(FileLab lab, string name, int port)
{
    public const int CruxPort = 9001;

    public string Name => name;

    private string Url => $"http://127.0.0.1:{port}/bench";

    private string Curl =>
        $"curl -sS -K {name}.curl --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD'";

    /// <summary>Starts and seals the lab's flock, with the endpoint on its first node.</summary>
    public static async Task<S3Server> StartCruxAsync(FileLab lab, int nodes)
    {
        string[] asOperator = ["--operator-key", lab.In("lab.operator"), "--timeout", "60s"];
        string[] size = nodes == 1 ? ["--solo"] : ["--expect", $"{nodes}"];
        await lab.StartFlockAsync("--s3", $"127.0.0.1:{CruxPort}");
        await lab.TimeAsync(lab.Seed.Crux(["flock", "seal", .. size, .. asOperator]));
        var making = lab.Seed.Crux(["s3", "key", "new", "bench", "--json", .. asOperator]);
        await lab.TimeAsync(making);
        var key = JsonNode.Parse(making.LastLine)!;
        return await new S3Server(lab, "crux", CruxPort).OpenAsync($"{key["accessKey"]}:{key["secretKey"]}");
    }

    /// <summary>Makes the bucket.</summary>
    public async Task<S3Server> OpenAsync(string credentials)
    {
        File.WriteAllText(lab.In($"{name}.curl"), $"user = \"{credentials}\"\n");
        await TimeAsync("", "-X PUT --retry 5");
        return this;
    }

    /// <summary>The seconds of one request, which must succeed.</summary>
    /// <param name="rest">The rest of the shell's command.</param>
    public Task<double> TimeAsync(string path, string rest) =>
        lab.ShellAsync(lab.Seed.Host, $"{Curl} -f '{Url}{path}' {rest}");

    /// <summary>The body of any answer.</summary>
    public async Task<string> AskAsync(string path, string rest = "")
    {
        await lab.ShellAsync(lab.Seed.Host, $": >answer; {Curl} '{Url}{path}' -o answer {rest}");
        return File.ReadAllText(lab.In("answer"));
    }

    /// <summary>The seconds to put files of the lab's folder, each with its path as the key. No request may fail.</summary>
    public Task<double> PutAsync(IEnumerable<string> keys, int atOnce) =>
        RunAllAsync(keys.Select(key => $"url = {Url}/{key}\nupload-file = {key}"), atOnce);

    /// <summary>Gets objects, and throws unless each has the content of its file.</summary>
    public async Task CheckAsync(IReadOnlyList<string> keys)
    {
        await RunAllAsync(keys.Select((key, index) => $"url = {Url}/{key}\noutput = got/{index}"), atOnce: 16);
        foreach (var (index, key) in keys.Index())
        {
            if (!File.ReadAllBytes(lab.In(key)).SequenceEqual(File.ReadAllBytes(lab.In($"got/{index}"))))
                throw new InvalidOperationException($"{name} has other content for {key}.");
        }
        Directory.Delete(lab.In("got"), recursive: true);
    }

    /// <summary>All keys, page by page.</summary>
    public async Task<List<string>> ListAsync()
    {
        var keys = new List<string>();
        for (var token = (string?)""; token is not null; )
        {
            // This curl signs the query as it is written, so its parameters are sorted.
            await TimeAsync($"?continuation-token={token}&list-type=2", "-o answer --retry 5");
            var page = XElement.Load(lab.In("answer")).Descendants().ToLookup(it => it.Name.LocalName, it => it.Value);
            keys.AddRange(page["Key"]);
            token = page["NextContinuationToken"].FirstOrDefault();
        }
        return keys;
    }

    public async Task DeleteAsync(IEnumerable<string> keys)
    {
        foreach (var batch in keys.Chunk(1000))
        {
            new XElement("Delete", batch.Select(key => new XElement("Object", new XElement("Key", key)))).Save(
                lab.In("delete.xml")
            );
            await TimeAsync("?delete=", "-H 'content-type: text/xml' --data-binary @delete.xml -o answer");
        }
    }

    private Task<double> RunAllAsync(IEnumerable<string> requests, int atOnce)
    {
        File.WriteAllLines(lab.In("requests.curl"), requests);
        var options =
            $"-f --fail-early --create-dirs --no-progress-meter -Z --parallel-immediate --parallel-max {atOnce}";
        return lab.ShellAsync(lab.Seed.Host, $"{Curl} {options} -K requests.curl");
    }
}
