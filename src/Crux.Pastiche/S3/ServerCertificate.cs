using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Linux;
using Crux.Node;

namespace Crux.Pastiche.S3;

/// <summary>The operator's TLS certificate. It is read again when its files change, so a renewal needs no restart.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ServerCertificate(S3Options options, PasticheReporter reporter)
{
    private readonly Lock _gate = new();
    private readonly string _path = options.Certificate!;
    private readonly string _keyPath = string.IsNullOrWhiteSpace(options.CertificateKey)
        ? options.Certificate!
        : options.CertificateKey;
    private (FileVersion, FileVersion)? _versions;
    private SslServerAuthenticationOptions? _current;
    private string? _lastProblem;

    /// <summary>The options with the latest certificate that could be read.</summary>
    /// <exception cref="NodeStartException">None could.</exception>
    public SslServerAuthenticationOptions Read()
    {
        lock (_gate)
        {
            try
            {
                if ((Posix.VersionOf(_path), Posix.VersionOf(_keyPath)) is var versions && versions != _versions)
                {
                    _versions = versions;
                    (_current, _lastProblem) = (Load(), null);
                }
            }
            catch (Exception problem)
                when (PasticheFault.IsOfDisk(problem) || problem is CryptographicException or ArgumentException)
            {
                if (_current is null)
                    throw new NodeStartException(
                        $"The S3 certificate {_path} with its key in {_keyPath} can't be used: {problem.Message} Give PEM files with --s3-cert and --s3-cert-key.",
                        problem
                    );
                if (problem.Message != _lastProblem)
                    reporter.CertificateKept(_path, _lastProblem = problem.Message);
            }
            return _current!;
        }
    }

    private SslServerAuthenticationOptions Load()
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(_path);
        return new()
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPemFile(_path, _keyPath),
                chain,
                offline: true
            ),
        };
    }
}
