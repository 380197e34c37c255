namespace Crux.System.Tests.Running;

/// <summary>Debian's registry with token authentication, behind nginx with TLS of its own authority, on the first node.</summary>
/// <remarks>While the lab's folder has a file <c>limit-GET</c> or <c>limit-HEAD</c>, those requests for manifests get 429.</remarks>
internal sealed class PrivateRegistry(RunningFlock flock, OperatorShell shell)
{
    public const string Address = "10.77.0.1:5443";

    /// <summary>Starts a script as a user whose home has the registry's certificate and a login.</summary>
    public const string AsUser = "unset SSL_CERT_DIR; export HOME=$LAB/home XDG_RUNTIME_DIR=$LAB/home/run;";

    private const string TokenServer = """
        import base64, http.server, json, ssl, subprocess, time, urllib.parse

        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")

        class Tokens(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if self.headers["Authorization"] != "Basic " + base64.b64encode(b"ann:quince").decode():
                    return self.send_error(401)
                scopes = urllib.parse.parse_qs(urllib.parse.urlparse(self.path).query).get("scope", [])
                access = [dict(type=t, name=n, actions=a.split(",")) for t, n, a in (s.split(":") for s in scopes)]
                certificate = base64.b64encode(ssl.PEM_cert_to_DER_cert(open("registry.crt").read())).decode()
                claims = dict(iss="lab", aud="lab", sub="ann", exp=int(time.time()) + 300, access=access)
                text = b".".join(encode(json.dumps(part).encode()) for part in (dict(alg="RS256", x5c=[certificate]), claims))
                signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", "registry.key"], input=text)
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps(dict(token=(text + b"." + encode(signature)).decode())).encode())

        http.server.ThreadingHTTPServer(("127.0.0.1", 5001), Tokens).serve_forever()
        """;

    private Lab.LabProcess? _registry;

    public async Task StartAsync()
    {
        var lab = flock.Flock.Lab.Directory.FullName;
        flock.Write("tokens.py", TokenServer);
        flock.Write(
            "registry.yml",
            $$"""
            version: 0.1
            storage: {filesystem: {rootdirectory: {{lab}}/registry} }
            http: {addr: '127.0.0.1:5002', relativeurls: true}
            auth: {token: {realm: 'https://{{Address}}/token', service: lab, issuer: lab, rootcertbundle: registry.crt} }
            """
        );
        flock.Write(
            "front.conf",
            $$"""
            daemon off; master_process off; pid {{lab}}/front.pid; events {}
            http {
              access_log off; client_max_body_size 0; proxy_request_buffering off; proxy_buffering off; proxy_http_version 1.1;
              server {
                listen {{Address}} ssl; ssl_certificate {{lab}}/registry.crt; ssl_certificate_key {{lab}}/registry.key;
                location /token { proxy_pass http://127.0.0.1:5001; }
                location / { proxy_pass http://127.0.0.1:5002; }
                location ~ /manifests/ {
                  add_header Retry-After 0 always;
                  if (-f {{lab}}/limit-$request_method) { return 429 '{"errors":[{"code":"TOOMANYREQUESTS"}]}'; }
                  proxy_pass http://127.0.0.1:5002;
                }
              }
            }
            """
        );
        await shell.RunAsync(
            $"""
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lab -addext subjectAltName=IP:10.77.0.1 -keyout registry.key -out registry.crt 2>/dev/null
            mkdir -p home/run; install -D registry.crt home/.config/containers/certs.d/{Address}/ca.crt
            """
        );
        _registry = shell.Start("exec docker-registry serve registry.yml >>registry.log 2>&1");
        shell.Start("exec /usr/bin/python3 tokens.py");
        shell.Start("exec nginx -e stderr -c $LAB/front.conf");
        await shell.UntilAsync($"{AsUser} echo quince | skopeo login -u ann --password-stdin {Address}");
    }

    public Task PushAsync(string layout, string tag) =>
        shell.RunAsync($"{AsUser} skopeo copy -q oci:$LAB/{layout} docker://{Address}/{tag}");

    /// <summary>nginx then answers 502.</summary>
    public void Kill() => _registry!.Signal(Lab.LabSignal.Kill);

    /// <summary>Runs a script, and counts the requests for manifests that the registry has granted meanwhile.</summary>
    public async Task<(string Output, int Pulls, int Heads)> CountAsync(string script, int expected = 0)
    {
        var log = flock.Flock.Lab.Directory.In("registry.log");
        var before = File.ReadLines(log).Count();
        var output = await shell.RunAsync($"{AsUser} {script}", expected);
        var granted = File.ReadLines(log)
            .Skip(before)
            .Where(line => line.Contains("authorized request", StringComparison.Ordinal))
            .Where(line => line.Contains("/manifests/", StringComparison.Ordinal))
            .ToList();
        return (output, Count("GET"), Count("HEAD"));

        int Count(string method) => granted.Count(line => line.Contains($"method={method}", StringComparison.Ordinal));
    }
}
