namespace Crux.Backups.Rules;

/// <summary>What a restore may replace.</summary>
internal static class RestoreRules
{
    /// <summary>Why the order is refused, given what one node has of the instance's volumes; null if it is not.</summary>
    /// <param name="present">Null if the volumes are bound to that node, and it is away.</param>
    /// <param name="restored">The volumes that the snapshot holds.</param>
    public static string? FindRefusal(
        RestoreOrder order,
        string node,
        LocalVolumes? present,
        IEnumerable<string> restored
    ) =>
        present switch
        {
            null when order.IsLost => null,
            null =>
                $"The data of {order.Owner} is on {node}, which is away. If that node is gone for good, add --lost.",
            { Users.Count: > 1 } =>
                $"{string.Join(", ", present.Users.Select(HordeNames.LocalOf))} use the data of {order.Owner} on {node}. "
                    + "Stop each with 'crux scale SERVICE 0' first, and apply their list afterwards. Or restore under another name with --as.",
            { InUse: true } =>
                $"An instance uses the data of {order.Owner} on {node}. Stop it first, or restore under another name with --as.",
            { FilledPaths: [_, ..] } when !order.Overwrites =>
                $"{node} has data of {order.Owner} in {string.Join(" and ", present.FilledPaths)}. "
                    + "Add --overwrite to replace all of it, or restore under another name with --as.",
            { Names.Count: 0 } => null,
            _ when !order.Overwrites =>
                $"{node} has data of {order.Owner}. Add --overwrite to replace it, or restore under another name with --as.",
            _ when present.Names.Except(restored).FirstOrDefault() is { } other =>
                $"The snapshot lacks {order.Owner}.{other}, and would replace all volumes of the instance. Delete that one first with 'crux volume rm'.",
            _ => null,
        };
}
