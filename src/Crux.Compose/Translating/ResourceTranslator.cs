using System.Globalization;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Translates the limits and the reservations of CPU and memory.</summary>
internal static class ResourceTranslator
{
    public static void Translate(Statement statement)
    {
        var service = statement.Service;
        var resources = service["deploy"]?.Take("resources");
        var limits = resources?.Take("limits");
        var reservations = resources?.Take("reservations");
        statement.Try(() => AddCores(statement, "cpu", Either(limits, "cpus", "cpus")));
        statement.Try(() => AddSize(statement, "memory", Either(limits, "memory", "mem_limit")));
        statement.Try(() =>
        {
            // Docker lets limits of CPU add up to more than the machine has, and files rely on that.
            var hasLimit = statement.Lines.Exists(line => line.Code.StartsWith("cpu ", StringComparison.Ordinal));
            if (!AddCores(statement, "reserve cpu", reservations?.Take("cpus")) && hasLimit)
                statement.Add(service, "reserve cpu 0");
        });
        statement.Try(() => AddSize(statement, "reserve memory", Either(reservations, "memory", "mem_reservation")));

        Node? Either(Node? map, string key, string olderKey)
        {
            var older = service.Take(olderKey);
            return map?.Take(key) ?? older;
        }
    }

    // Returns whether it has added a line.
    private static bool AddCores(Statement statement, string setting, Node? cores)
    {
        const double Fewest = 0.01;
        if (cores is null || Units.Number(cores, "cpus") is not (> 0 and var number))
            return false;
        statement.Add(
            cores,
            string.Create(CultureInfo.InvariantCulture, $"{setting} {Math.Max(number, Fewest):0.###}")
        );
        return true;
    }

    private static void AddSize(Statement statement, string setting, Node? size)
    {
        if (size is not null && Units.Bytes(size, "memory") is > 0 and var bytes)
            statement.Add(size, $"{setting} {Units.SizeText(bytes)}");
    }
}
