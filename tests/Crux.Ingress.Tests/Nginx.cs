using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Crux.Ingress.Tests;

/// <summary>nginx on a Unix socket. It answers each request with the path by which it would choose a location or a file.</summary>
internal sealed class Nginx : IDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-nginx").FullName;
    private readonly Process _process;

    public Nginx()
        : this("") { }

    /// <param name="servers">Further lines of its block <c>http</c>.</param>
    private Nginx(string servers)
    {
        string[] folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        File.WriteAllText(
            $"{_folder}/nginx.conf",
            $$"""
            daemon off;
            master_process off;
            pid {{_folder}}/pid;
            events {}
            http {
              access_log off;
              {{string.Concat(folders.Select(name => $"{name}_temp_path {_folder}/{name}; "))}}
              {{servers}}
              server {
                listen unix:{{SocketPath}};
                return 200 $uri;
              }
            }
            """
        );
        _process = Process.Start("nginx", ["-p", _folder, "-c", "nginx.conf", "-e", $"{_folder}/error.log"]);
        // It writes that file once it listens.
        Assert.True(SpinWait.SpinUntil(() => File.Exists($"{_folder}/pid"), StartLimit), "nginx did not start.");
    }

    private string SocketPath => $"{_folder}/http.sock";

    public static Nginx With(string servers) => new(servers);

    public static int FindFreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Null if it answers with 400.</summary>
    public string? Read(string target)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(SocketPath));
        socket.Send(Encoding.ASCII.GetBytes($"GET {target} HTTP/1.0\r\n\r\n"));
        using var reader = new StreamReader(new NetworkStream(socket));
        var answer = reader.ReadToEnd();
        return answer.StartsWith("HTTP/1.1 400", StringComparison.Ordinal) ? null : answer.Split("\r\n\r\n", 2)[1];
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
