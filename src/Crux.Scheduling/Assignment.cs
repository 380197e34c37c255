namespace Crux.Scheduling;

/// <content>The part that is not generated.</content>
public sealed partial class Assignment
{
    /// <summary>The id under which picket runs it: <c>web1.0.3-17</c>. It is made once, since an assignment never changes.</summary>
    public string Id => field ??= $"{Service}.{Index}.{Epoch}-{Serial}";
}
