using System.Globalization;
using System.Web;

namespace Crux.Pastiche.Tests.S3;

internal static class PresignedUrl
{
    // The SDK reads the clock once for the lifetime and again for the date, so a pause between them extends the URL.
    public static DateTimeOffset ExpiryOf(string url)
    {
        var query = HttpUtility.ParseQueryString(new Uri(url).Query);
        var signedAt = DateTimeOffset.ParseExact(
            query["X-Amz-Date"]!,
            "yyyyMMdd'T'HHmmss'Z'",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal
        );
        return signedAt.AddSeconds(int.Parse(query["X-Amz-Expires"]!, CultureInfo.InvariantCulture));
    }
}
