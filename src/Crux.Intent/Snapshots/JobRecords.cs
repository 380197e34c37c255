namespace Crux.Intent.Snapshots;

/// <summary>What follows from a <see cref="JobRecord"/>.</summary>
public static class JobRecords
{
    extension(JobRecord record)
    {
        /// <summary>Whether it is a <c>once</c> job that has not succeeded, and whose last run has failed.</summary>
        public bool HasFailed => record is { Schedule: "", Succeeded: false, Runs: [{ Failure.Length: > 0 }, ..] };
    }
}
