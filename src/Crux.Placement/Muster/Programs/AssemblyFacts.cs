using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Crux.Placement.Muster.Programs;

/// <summary>What publishing needs to know about a .NET assembly. It comes from the metadata: the assembly is never loaded.</summary>
/// <param name="HasMain">Whether it has an entry point.</param>
/// <param name="HostsService">Whether it calls one of the hosts in Crux.Client, which register their service.</param>
/// <param name="Services">Its methods with <c>[CruxService]</c>.</param>
/// <param name="HasWantedMethod">Whether it has the method that was asked for, with or without the attribute.</param>
public sealed record AssemblyFacts(
    bool HasMain,
    bool HostsService,
    IReadOnlyList<ServiceMethod> Services,
    bool HasWantedMethod
)
{
    private const int ServiceParameters = 3;

    /// <summary>Deeper nesting of types is taken for damage.</summary>
    private const int MaxNesting = 32;

    /// <summary>Reads an assembly; null if the file is none.</summary>
    public static AssemblyFacts? Read(string path, string? wantedMethod = null)
    {
        try
        {
            using var image = new PEReader(File.OpenRead(path));
            if (!image.HasMetadata)
                return null;
            var metadata = image.GetMetadataReader();
            return new AssemblyFacts(
                image.PEHeaders.CorHeader!.EntryPointTokenOrRelativeVirtualAddress != 0,
                Refers(metadata, "Crux.Client", "CruxServiceHosting") || Refers(metadata, "Crux.Client", "CruxHost"),
                Refers(metadata, "Crux", nameof(CruxServiceAttribute)) ? [.. ServicesOf(metadata)] : [],
                wantedMethod is not null && Has(metadata, wantedMethod)
            );
        }
        catch (Exception problem)
            when (problem
                    is BadImageFormatException
                        or OverflowException
                        or InvalidOperationException
                        or ArgumentException
            )
        {
            return null;
        }
    }

    /// <summary>Whether two method names are the same, where a nested type may follow a dot or a plus.</summary>
    public static bool IsSameName(string left, string right) => left.Replace('+', '.') == right.Replace('+', '.');

    private static bool Refers(MetadataReader metadata, string space, string name) =>
        metadata.TypeReferences.Any(handle => Is(metadata, handle, space, name));

    private static bool Is(MetadataReader metadata, TypeReferenceHandle handle, string space, string name) =>
        metadata.GetTypeReference(handle) is var type
        && metadata.StringComparer.Equals(type.Name, name)
        && metadata.StringComparer.Equals(type.Namespace, space);

    private static bool Has(MetadataReader metadata, string wanted)
    {
        var last = wanted[(wanted.LastIndexOf('.') + 1)..];
        return metadata
            .MethodDefinitions.Select(metadata.GetMethodDefinition)
            .Any(method =>
                metadata.StringComparer.Equals(method.Name, last) && IsSameName(NameOf(metadata, method), wanted)
            );
    }

    private static IEnumerable<ServiceMethod> ServicesOf(MetadataReader metadata)
    {
        foreach (var attribute in metadata.CustomAttributes.Select(metadata.GetCustomAttribute))
        {
            if (
                attribute.Parent.Kind != HandleKind.MethodDefinition
                || attribute.Constructor.Kind != HandleKind.MemberReference
                || metadata.GetMemberReference((MemberReferenceHandle)attribute.Constructor).Parent
                    is not { Kind: HandleKind.TypeReference } type
                || !Is(metadata, (TypeReferenceHandle)type, "Crux", nameof(CruxServiceAttribute))
            )
                continue;
            // An attribute's value is a two-byte prolog, then the constructor's arguments (ECMA-335, II.23.3).
            var value = metadata.GetBlobReader(attribute.Value);
            value.ReadUInt16();
            var method = metadata.GetMethodDefinition((MethodDefinitionHandle)attribute.Parent);
            var signature = metadata.GetBlobReader(method.Signature);
            var isCallable =
                method.Attributes.HasFlag(MethodAttributes.Static)
                && !signature.ReadSignatureHeader().IsGeneric
                && signature.ReadCompressedInteger() == ServiceParameters;
            yield return new ServiceMethod(NameOf(metadata, method), value.ReadSerializedString() ?? "", isCallable);
        }
    }

    private static string NameOf(MetadataReader metadata, MethodDefinition method)
    {
        var type = metadata.GetTypeDefinition(method.GetDeclaringType());
        var name = $"{metadata.GetString(type.Name)}.{metadata.GetString(method.Name)}";
        for (var depth = 0; type.IsNested; depth++)
        {
            type =
                depth < MaxNesting
                    ? metadata.GetTypeDefinition(type.GetDeclaringType())
                    : throw new BadImageFormatException();
            name = $"{metadata.GetString(type.Name)}+{name}";
        }
        return metadata.GetString(type.Namespace) is { Length: > 0 } space ? $"{space}.{name}" : name;
    }
}
