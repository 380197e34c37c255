using System.Globalization;

namespace Crux.Placement.Tests.Healing;

/// <summary>CRUX_DAY_SEEDS=FIRST,COUNT runs other seeds.</summary>
public sealed class RandomDayTests
{
    private const int Faults = 200;

    public static TheoryData<int> Seeds
    {
        get
        {
            var usual = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? "0,20" : "0,2";
            var range = (Environment.GetEnvironmentVariable("CRUX_DAY_SEEDS") ?? usual).Split(',');
            return
            [
                .. Enumerable.Range(
                    int.Parse(range[0], CultureInfo.InvariantCulture),
                    int.Parse(range[1], CultureInfo.InvariantCulture)
                ),
            ];
        }
    }

    [Theory, MemberData(nameof(Seeds))]
    public void After_200_faults_and_no_operator_every_service_is_whole_and_no_healthy_instance_was_stopped(int seed)
    {
        var day = new RandomDay(seed);

        day.Play(Faults);

        Assert.True(
            day.Short.Count + day.HealthyStopped.Count == 0,
            $"{string.Join(", ", [.. day.Short, .. day.HealthyStopped])}\n{day.Trace}"
        );
    }
}
