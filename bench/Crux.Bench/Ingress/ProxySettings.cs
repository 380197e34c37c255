namespace Crux.Bench.Ingress;

/// <summary>The configurations of the ingress's peers, and of the instance behind them all. Each proxy writes an access log.</summary>
internal static class ProxySettings
{
    private const string Temporary =
        "client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;";

    public const string Page = $$"""
        daemon off; pid page.pid; events {}
        http { access_log off; keepalive_requests 10000000; {{Temporary}} server { listen 5202; return 200 ok; } }
        """;

    public const string Nginx = $$"""
        daemon off; pid proxy.pid; worker_processes auto; events {}
        http {
          access_log nginx.log combined buffer=64k; keepalive_requests 10000000; {{Temporary}}
          upstream page { server 127.0.0.1:5202; keepalive 64; keepalive_requests 10000000; }
          server {
            listen 9443 ssl; ssl_certificate own.pem; ssl_certificate_key own.key; ssl_protocols TLSv1.3;
            location /big {
              proxy_pass http://127.0.0.1:5203; proxy_http_version 1.1; client_max_body_size 0;
              proxy_buffering off; proxy_request_buffering off; proxy_buffer_size 64k; proxy_buffers 4 64k; client_body_buffer_size 64k;
            }
            location / {
              proxy_pass http://page; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $host;
              proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
            }
          }
        }
        """;

    // With its own certificate and without automatic HTTPS, it calls no authority.
    public const string Caddy = """
        {
          admin off
          auto_https off
        }
        https://:8443 {
          tls own.pem own.key
          log {
            output file caddy.log
          }
          reverse_proxy 127.0.0.1:5202
        }
        """;

    // Without these two switches, it would call its maker.
    public const string Traefik = """
        global: { checkNewVersion: false, sendAnonymousUsage: false }
        entryPoints: { websecure: { address: ":7443" } }
        accessLog: { filePath: traefik.log, bufferingSize: 100 }
        providers: { file: { filename: routers.yml } }
        """;

    public const string TraefikRouters = """
        http:
          routers: { page: { rule: "Host(`h0.shop.internal`)", service: page, tls: {} } }
          services: { page: { loadBalancer: { servers: [{ url: "http://127.0.0.1:5202" }] } } }
        tls: { stores: { default: { defaultCertificate: { certFile: own.pem, keyFile: own.key } } } }
        """;
}
