using Crux.Scheduling;

namespace Crux.Placement.Proctor;

/// <summary>Keeps a preview of thousands of services within one message between nodes.</summary>
internal static class PreviewSize
{
    /// <summary>A node takes 8 MiB. A larger preview loses details, but never a service, a total or a stop.</summary>
    public const int MaxBytes = 7 << 20;

    /// <summary>The steps that a service keeps, in the order in which they are tried. <c>crux hold</c> needs one.</summary>
    private static readonly int[] StepLimits = [10, 1];

    public static PreviewReply Fit(PreviewReply reply)
    {
        if (reply.CalculateSize() <= MaxBytes)
            return reply;
        reply.Warnings.Add(
            "The preview is so large that it leaves out some steps, rules and unchanged lines. Its totals are complete."
        );
        foreach (var service in reply.Services)
            DropUnshown(service);
        foreach (var limit in StepLimits.TakeWhile(_ => reply.CalculateSize() > MaxBytes))
        {
            foreach (var service in reply.Services)
                Replace(service.Steps, service.Steps.Take(limit));
        }
        return reply;
    }

    // What the table of 'crux plan' leaves out anyway.
    private static void DropUnshown(ServiceChange service)
    {
        var same = service.Before.Intersect(service.After).ToList();
        Replace(service.Before, service.Before.Except(same));
        Replace(service.After, service.After.Except(same));
        if (service.Unplaced == 0)
            service.Rules.Clear();
    }

    private static void Replace<T>(ICollection<T> items, IEnumerable<T> kept)
    {
        var copy = kept.ToList();
        items.Clear();
        copy.ForEach(items.Add);
    }
}
