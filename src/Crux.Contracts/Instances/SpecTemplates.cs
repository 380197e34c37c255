namespace Crux.Contracts.Instances;

/// <summary>The texts of a spec.</summary>
public static class SpecTemplates
{
    extension(InstanceSpec spec)
    {
        /// <summary>All that can name a secret.</summary>
        public IEnumerable<Template> Templates =>
            [
                .. spec.Environment.Select(variable => variable.Value).OfType<Template>(),
                .. spec.Files.Select(file => file.Content).OfType<Template>(),
                .. spec.Command,
                .. spec.Check?.Command ?? [],
            ];
    }
}
