using System.Globalization;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Crux.Pastiche.Cache;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>Reads and writes the XML bodies of S3.</summary>
internal static class S3Xml
{
    private static readonly XNamespace Namespace = "http://s3.amazonaws.com/doc/2006-03-01/";
    private static readonly byte[] Declaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"u8.ToArray();

    // Keys may have control characters, which S3 writes as character references.
    private static readonly XmlWriterSettings Writing = new()
    {
        OmitXmlDeclaration = true,
        CheckCharacters = false,
        NewLineHandling = NewLineHandling.Entitize,
        Encoding = new UTF8Encoding(false),
    };
    private static readonly XmlReaderSettings Reading = new()
    {
        DtdProcessing = DtdProcessing.Prohibit,
        CheckCharacters = false,
    };

    /// <summary>Clients give up on a silent answer after about a minute.</summary>
    private static readonly TimeSpan KeepAlivePeriod = TimeSpan.FromSeconds(15);

    public static XElement Owner => Element("Owner", Element("ID", "crux"), Element("DisplayName", "crux"));

    public static XElement StorageClass => Element("StorageClass", "STANDARD");

    public static XElement Element(string name, params object?[] content) => new(Namespace + name, content);

    public static XElement? Optional(string name, string? text) => text is null ? null : Element(name, text);

    public static XElement Time(string name, long unixSeconds) =>
        Element(
            name,
            DateTimeOffset
                .FromUnixTimeSeconds(unixSeconds)
                .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
        );

    public static IEnumerable<XElement> Children(XElement? parent, string name) =>
        parent?.Elements().Where(child => child.Name.LocalName == name) ?? [];

    public static string? TextOf(XElement? parent, string name) => Children(parent, name).FirstOrDefault()?.Value;

    /// <summary>The verified body of a request; null if it is empty.</summary>
    public static async Task<XElement?> ReadAsync(S3Request request, bool hasChecksums = true)
    {
        static S3Exception TooLong() =>
            new(400, "MaxMessageLengthExceeded", $"An XML body has at most {S3Limits.MaxXmlBytes >> 20} MiB.");
        if (request.Headers.ContentLength > S3Limits.MaxXmlBytes)
            throw TooLong();
        using var payload = new Payload(request, hasChecksums);
        using var body = new MemoryStream();
        await BlockPump.RunAsync(
            payload.ReadAsync,
            [
                .. payload.Consumers(hasSha256: false),
                block => body.Write(body.Length < S3Limits.MaxXmlBytes ? block.Span : throw TooLong()),
            ]
        );
        payload.Verify(new ObjectRecord());
        return body.Length == 0 ? null : Parse(body.ToArray());
    }

    public static async Task WriteAsync(HttpResponse response, XElement root)
    {
        using var body = new MemoryStream();
        body.Write(response.HasStarted ? [] : Declaration);
        using (var writer = XmlWriter.Create(body, Writing))
            root.WriteTo(writer);
        if (!response.HasStarted)
            (response.ContentType, response.ContentLength) = ("application/xml", body.Length);
        await response.Body.WriteAsync(body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    /// <summary>Like S3, answers 200 and sends spaces while long work goes on. A later failure is then an error document in that answer.</summary>
    public static async Task WriteWhenDoneAsync(HttpResponse response, Task<XElement> work, TimeProvider time)
    {
        while (true)
        {
            await ((Task)work).WaitAsync(KeepAlivePeriod, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
                break;
            if (!response.HasStarted)
                response.ContentType = "application/xml";
            await response.Body.WriteAsync(response.HasStarted ? " "u8.ToArray() : Declaration);
        }
        await WriteAsync(response, await work);
    }

    private static XElement Parse(byte[] body)
    {
        try
        {
            // A first pass, because a tree of any depth would take quadratic time and unbounded stack.
            using var probe = XmlReader.Create(new MemoryStream(body), Reading);
            while (probe.Read())
            {
                if (probe.Depth > S3Limits.MaxXmlDepth)
                    throw S3Exception.MalformedXml();
            }
            using var reader = XmlReader.Create(new MemoryStream(body), Reading);
            return XElement.Load(reader);
        }
        catch (XmlException)
        {
            throw S3Exception.MalformedXml();
        }
    }
}
