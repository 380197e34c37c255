using System.ComponentModel.DataAnnotations;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Crux.Client;

/// <summary>Reads and checks the settings of clients and services.</summary>
internal static class ClientSettings
{
    /// <summary>The section of the configuration that everything of Crux is in.</summary>
    public const string Section = "Crux";

    public static CruxClientOptions FromEnvironment(Action<CruxClientOptions>? configure)
    {
        var options = new CruxClientOptions();
        Bind(new ConfigurationBuilder().AddEnvironmentVariables().Build(), options, UnknownSettings.OnStandardError);
        configure?.Invoke(options);
        Check(options);
        return options;
    }

    public static void AddServices(IServiceCollection services) =>
        services.TryAddSingleton(provider => provider.GetService<ILoggerFactory>() is { } logging ? UnknownSettings.In(logging) : UnknownSettings.OnStandardError);

    /// <summary>Binds the application's configuration, if it has one.</summary>
    public static void Bind(IServiceProvider provider, object options)
    {
        if (provider.GetService<IConfiguration>() is { } configuration)
            Bind(configuration, options, provider.GetRequiredService<UnknownSettings>());
    }

    /// <summary>Binds section <c>Crux</c>. Durations may be written as <c>30s</c> or as <c>00:00:30</c>.</summary>
    /// <exception cref="InvalidOperationException">A value is of the wrong kind.</exception>
    public static void Bind(IConfiguration configuration, object options, UnknownSettings unknown)
    {
        var section = configuration.GetSection(Section);
        unknown.Check(section);
        var durations = new Dictionary<string, string?>();
        foreach (var property in options.GetType().GetProperties().Where(property => property.PropertyType == typeof(TimeSpan)))
        {
            // What the binder reads by itself, such as "0", keeps its meaning.
            if (section.GetSection(property.Name) is not { Value: { Length: > 0 } text } setting || TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out _))
                continue;
            durations[setting.Path] = DurationText.TryParse(text, out var duration, out _)
                ? duration.ToString("c", CultureInfo.InvariantCulture)
                : throw new InvalidOperationException($"'{text}' at '{setting.Path}' is no duration: write {DurationText.InWords}.");
        }
        using var root = (ConfigurationRoot)new ConfigurationBuilder().AddConfiguration(configuration).AddInMemoryCollection(durations).Build();
        (durations.Count == 0 ? section : root.GetSection(Section)).Bind(options);
    }

    /// <summary>Throws with every message at once where a setting is out of its range.</summary>
    public static void Check(object options)
    {
        var problems = new List<ValidationResult>();
        if (!Validator.TryValidateObject(options, new ValidationContext(options), problems, validateAllProperties: true))
            throw new OptionsValidationException("", options.GetType(), problems.Select(problem => problem.ErrorMessage!));
    }
}
