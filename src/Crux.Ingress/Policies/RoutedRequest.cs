using System.Net;
using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Policies;

/// <summary>A request whose route has been chosen.</summary>
/// <param name="Name">Its host, as routes spell it.</param>
/// <param name="Client">Behind a listed load balancer, the address that this has named.</param>
internal readonly record struct RoutedRequest(
    HttpContext Context,
    string Name,
    RequestPath Path,
    IPAddress Client,
    bool IsSecure
);
