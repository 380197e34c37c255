using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Policies;

/// <summary>The <c>password</c> of one route: HTTP's basic authentication.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PasswordGuard(TablePassword password)
{
    private const string Scheme = "Basic ";

    /// <summary>A longer header is wrong. Some hashes take longer with each character.</summary>
    private const int MaxHeaderLength = 1_024;

    /// <summary>So many checks wait on a node. With more, the oldest gets 503.</summary>
    private const int MaxWaiting = 128;

    private static readonly byte[] Pepper = RandomNumberGenerator.GetBytes(32);

    /// <summary>Guessing may take half of a node's cores, and no more.</summary>
    private static readonly ConcurrencyLimiter Cores = new(
        new()
        {
            PermitLimit = Math.Max(1, Environment.ProcessorCount / 2),
            QueueLimit = MaxWaiting,
            QueueProcessingOrder = QueueProcessingOrder.NewestFirst,
        }
    );

    private readonly PasswordFile _file = new(password.Users);

    // By user, a keyed digest of the password that was right. A hash is too slow for each request.
    private readonly ConcurrentDictionary<string, byte[]> _accepted = [];

    /// <summary>If it returns false, the response has its status.</summary>
    public async ValueTask<bool> AdmitAsync(HttpContext context)
    {
        var status = password.HasUsers ? await JudgeAsync(context) : StatusCodes.Status503ServiceUnavailable;
        if (status == StatusCodes.Status200OK)
            return true;
        context.Response.StatusCode = status;
        if (status == StatusCodes.Status401Unauthorized)
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"Restricted\", charset=\"UTF-8\"";
        return false;
    }

    private static (string User, byte[] Password)? Read(IHeaderDictionary headers)
    {
        if (headers.Authorization is not [{ Length: <= MaxHeaderLength } header])
            return null;
        if (
            !header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            || !Base64.IsValid(header.AsSpan(Scheme.Length))
        )
            return null;
        var bytes = Convert.FromBase64String(header[Scheme.Length..]);
        var colon = Array.IndexOf(bytes, (byte)':');
        return colon < 0 ? null : (Encoding.UTF8.GetString(bytes, 0, colon), bytes[(colon + 1)..]);
    }

    private async ValueTask<int> JudgeAsync(HttpContext context)
    {
        if (Read(context.Request.Headers) is not var (user, given) || _file.Hashes.Count == 0)
            return StatusCodes.Status401Unauthorized;
        var digest = HMACSHA256.HashData(Pepper, given);
        if (!WasAccepted(user, digest))
        {
            using var lease = await Cores.AcquireAsync();
            if (!lease.IsAcquired || context.RequestAborted.IsCancellationRequested)
                return StatusCodes.Status503ServiceUnavailable;
            // An unknown user takes as long as a known one.
            var isUser = _file.Hashes.TryGetValue(user, out var own);
            var hash = own ?? _file.Hashes.Values.First();
            var matches = WasAccepted(user, digest) || await Task.Run(() => PasswordHashes.Matches(given, hash));
            if (!isUser || !matches)
                return StatusCodes.Status401Unauthorized;
            _accepted[user] = digest;
        }
        // Headers pass as Latin-1, byte by byte.
        context.Request.Headers["X-Forwarded-User"] = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(user));
        return StatusCodes.Status200OK;
    }

    private bool WasAccepted(string user, byte[] digest) =>
        _accepted.TryGetValue(user, out var known) && CryptographicOperations.FixedTimeEquals(known, digest);
}
