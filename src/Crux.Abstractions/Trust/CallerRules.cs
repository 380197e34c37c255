namespace Crux;

/// <summary>What the rules of one service say of one caller, ready to be asked for each call. Immutable.</summary>
public sealed class CallerRules
{
    /// <summary>Before the paths of what Crux itself adds to a service: an operator names these, or nobody may call them.</summary>
    public const string OwnPrefix = "/crux.v1.";

    /// <summary>The one method of those that there is. It knows no mode: without a rule, processes of the same node may call it.</summary>
    public const string QuitPath = OwnPrefix + "Lifecycle/Quit";

    private readonly Methods? _allowed;
    private readonly Methods? _denied;
    private readonly bool _allowsAll;
    private readonly bool _deniesAll;

    internal CallerRules(TrustMode mode, IEnumerable<TrustRule> rules)
    {
        Mode = mode;
        foreach (var rule in rules)
        {
            if (rule.Effect == TrustEffect.Allow)
                Add(rule, ref _allowsAll, ref _allowed);
            else
                Add(rule, ref _deniesAll, ref _denied);
        }
    }

    /// <summary>What holds where no rule speaks.</summary>
    public TrustMode Mode { get; }

    /// <summary>Whether a path belongs to what Crux itself adds to a service.</summary>
    public static bool IsOwn(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return path.StartsWith(OwnPrefix, StringComparison.Ordinal);
    }

    /// <summary>Judges one call. Takes a few tens of nanoseconds, however many rules there are.</summary>
    /// <param name="path">As gRPC sends it: <c>/galumph.Galumph/Greet</c>.</param>
    public TrustVerdict Judge(string path)
    {
        if (_deniesAll || (_denied?.Contains(path, isShortEnough: true) ?? false))
            return new(TrustGround.Denied, Mode);
        var isOwn = IsOwn(path);
        var isAllowed = (_allowsAll && !isOwn) || (_allowed?.Contains(path, isShortEnough: !isOwn) ?? false);
        return new(isAllowed ? TrustGround.Allowed : TrustGround.NoRule, Mode);
    }

    /// <summary>
    /// Judges a request that calls no method of gRPC. It may end in any word that its sender likes, so a method's short name or a service's
    /// <c>*</c> allows nothing here: only a rule for the whole service does, or one that names the very path.
    /// </summary>
    /// <param name="path">As it came: <c>/admin/figures</c>.</param>
    public TrustVerdict JudgePage(string path)
    {
        var verdict = Judge(path);
        return verdict.Ground != TrustGround.Allowed || (_allowsAll && !IsOwn(path)) || _allowed!.Names(path) ? verdict : new(TrustGround.NoRule, Mode);
    }

    private static void Add(TrustRule rule, ref bool all, ref Methods? some)
    {
        if (rule.Methods.IsEmpty)
            all = true;
        else
            (some ??= new Methods()).Add(rule.Methods);
    }

    private sealed class Methods
    {
        private readonly HashSet<string> _full = new(StringComparer.Ordinal);
        private readonly HashSet<string> _services = new(StringComparer.Ordinal);
        private readonly HashSet<string> _short = new(StringComparer.Ordinal);

        public void Add(IEnumerable<string> methods)
        {
            foreach (var method in methods)
            {
                if (method.EndsWith("/*", StringComparison.Ordinal))
                    _services.Add(method[..^2]);
                else
                    (method.Contains('/', StringComparison.Ordinal) ? _full : _short).Add(method);
            }
        }

        public bool Names(string path) => _full.Count > 0 && _full.GetAlternateLookup<ReadOnlySpan<char>>().Contains(path.AsSpan(Math.Min(1, path.Length)));

        public bool Contains(string path, bool isShortEnough)
        {
            var full = path.AsSpan(Math.Min(1, path.Length));
            var cut = full.LastIndexOf('/');
            return Names(path)
                || (isShortEnough && _short.Count > 0 && _short.GetAlternateLookup<ReadOnlySpan<char>>().Contains(full[(cut + 1)..]))
                || (cut >= 0 && _services.Count > 0 && _services.GetAlternateLookup<ReadOnlySpan<char>>().Contains(full[..cut]));
        }
    }
}
