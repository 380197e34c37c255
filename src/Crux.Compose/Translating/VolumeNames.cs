using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Obeys the <c>name</c> of a declared volume: as in Docker, that decides which data it has, and its key does not.</summary>
internal sealed class VolumeNames(ComposeProject project, KeptStorage kept)
{
    private const int MaxLength = 48;

    // What the flock still has stays recorded, so that an earlier name leads back to its data.
    private readonly Dictionary<string, string> _record = new(
        project.Stored?.Record?.Volumes.Where(it => !kept.Lacks(it.Key)) ?? []
    );

    /// <inheritdoc cref="ProjectRecord.Volumes"/>
    public IReadOnlyDictionary<string, string> Record => _record;

    /// <summary>The volume's name in the list; null if its key gives that.</summary>
    public string? Find(string key, Node declared)
    {
        var own = Names.OfVolume(key);
        if (NameOf(key, declared) is not { } name)
        {
            return _record.TryGetValue(own, out var earlier)
                ? throw new ComposeException(
                    declared.Place,
                    "volume name",
                    $"Without its name, '{key}' would be another volume in Docker, and here it has the data of {earlier}. "
                        + $"For that data, write 'name: {earlier}'. For an empty volume, give it a new name."
                )
                : null;
        }
        var volume = Choose(own, name, declared);
        if (volume != KeyedVolumeOf(name))
            _record[volume] = name;
        return volume == own ? null : volume;
    }

    // Null if it has none, or the one that Compose gives it anyway.
    private string? NameOf(string key, Node declared)
    {
        if ((declared["name"] ?? declared["external"]?["name"]) is not { Text.Length: > 0 } node)
            return null;
        var name = node.AsPlain("name");
        if (name.Length > byte.MaxValue || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            throw node.Wrong("name", "letters, digits, '-', '_' and '.'");
        return name == $"{project.Name}_{key}" ? null : name;
    }

    // PROJECT_KEY is the volume that this key has or had, which is how a key is renamed.
    private string? KeyedVolumeOf(string name) =>
        name.StartsWith($"{project.Name}_", StringComparison.Ordinal)
        && Names.OfVolume(name[(project.Name.Length + 1)..]) is var volume
        && !_record.ContainsKey(volume)
            ? volume
            : null;

    private string Choose(string own, string name, Node declared)
    {
        if (_record.GetValueOrDefault(own) == name)
            return own;
        var hasOwn = project.Stored is not null && !kept.Lacks(own) && !_record.ContainsKey(own);
        // Release 0.4 named each volume after its key, and wrote no record.
        if (hasOwn && project.Stored is { Applied: not null, Record: null })
            return own;
        if (_record.FirstOrDefault(it => it.Value == name).Key is { } known)
            return known;
        var wanted = KeyedVolumeOf(name) ?? FreeNameFor(name, own);
        if (hasOwn && wanted != own && kept.Lacks(wanted) && project.Stored is { Applied: null, MaySwitch: false })
            throw new ComposeException(
                declared.Place,
                "volume name",
                $"The flock has the volume {own} of a deleted project of this name, and can't tell whether that was {name}. "
                    + "For its data, remove 'name'. For an empty volume, add --switch-volumes."
            );
        return wanted;
    }

    private string FreeNameFor(string name, string own)
    {
        var isUsable =
            name.Length <= MaxLength && char.IsAsciiLetter(name[0]) && !name.Contains('.', StringComparison.Ordinal);
        var isOfOtherKey = name != own && project.Root["volumes"]!.Fields!.Keys.Any(key => Names.OfVolume(key) == name);
        return isUsable && !isOfOtherKey && !_record.ContainsKey(name)
            ? name
            : Names.OfVolume($"{name}-{Names.HashOf(name)}");
    }
}
