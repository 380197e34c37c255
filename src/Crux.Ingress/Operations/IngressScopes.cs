using Crux.Hordes.Scopes;
using Crux.Intent.Hordes;

namespace Crux.Ingress.Operations;

/// <summary>Limits a horde's operators to their own routes. Only the flock's operators change certificates.</summary>
internal static class IngressScopes
{
    public static void AddTo(ScopeTable table)
    {
        var service = IngressDesk.Descriptor;
        table.Add<IngressRequest, IngressOverview>(
            service,
            "GetState",
            HordeRights.View,
            (request, call) => (request.Horde, request.Service) = (call.Horde, call.QualifyFilter(request.Service)),
            (reply, call) =>
            {
                foreach (var trouble in reply.Troubles)
                    trouble.Service = HordeNames.LocalOf(trouble.Service);
                // Not the whole message: a host name may start like a full name.
                foreach (var route in reply.Routes)
                {
                    route.Service = HordeNames.LocalOf(route.Service);
                    for (var i = 0; i < route.Instances.Count; i++)
                        route.Instances[i] = call.Localize(route.Instances[i]);
                }
            }
        );
        table.Add<AccessRequest, AccessReply>(
            service,
            "ReadAccessLog",
            HordeRights.View,
            (request, call) => (request.Horde, request.Service) = (call.Horde, call.QualifyFilter(request.Service)),
            (reply, call) =>
            {
                foreach (var entry in reply.Entries)
                    (entry.Service, entry.Instance) = (call.Localize(entry.Service), call.Localize(entry.Instance));
            }
        );
        table.Add<IngressRequest, CertificateFiles>(service, "GetAuthority", HordeRights.View);
    }
}
