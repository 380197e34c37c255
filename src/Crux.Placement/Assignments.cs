namespace Crux.Placement;

/// <summary>What follows from an <see cref="Assignment"/>.</summary>
internal static class Assignments
{
    extension(Assignment assignment)
    {
        /// <summary>The id under which picket runs it: <c>web1.0.3-17</c>.</summary>
        public string Id => $"{assignment.Service}.{assignment.Index}.{assignment.Epoch}-{assignment.Serial}";
    }
}
