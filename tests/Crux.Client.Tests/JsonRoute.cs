using Crux.Protos.Samples;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Crux.Client.Tests;

/// <summary>Gives the method Table a second route, in the way in which JSON transcoding does.</summary>
internal sealed class JsonRoute : IServiceMethodProvider<GalumphService>
{
    public const string Path = "/v1/names";

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GalumphService> context) => context.AddMethod(
        new Method<TableRequest, TableReply>(
            MethodType.Unary, Galumph.Descriptor.FullName, "Table",
            Marshallers.Create(message => message.ToByteArray(), TableRequest.Parser.ParseFrom), Marshallers.Create(message => message.ToByteArray(), TableReply.Parser.ParseFrom)),
        RoutePatternFactory.Parse(Path), [], _ => Task.CompletedTask);
}
