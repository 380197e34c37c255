using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class LoadTests
{
    [Fact]
    public void Limits_and_both_targets_come_from_the_extension()
    {
        var web = Read(With("min 2, max 9, scale by cpu 70%, scale by requests 20").Has("run shop-web min 2 max 9"));

        Assert.Equal((70, 20), (web.Program.Load.CpuPercent, web.Program.Load.Requests));
    }

    [Fact]
    public void A_service_that_sleeps_calls_others_by_name_and_has_no_name_itself()
    {
        var translation = With("sleep after 10m");
        var list = KhanList.Read(translation.Has("sleep after 10m").Text);

        translation.Says(MessageKind.Note, "can't call it as 'web'");
        Assert.Equal(["shop-db"], list.Networks.Members.Select(it => it.Service));
        Assert.Contains(("shop-db", "db"), list.Networks.NamesOf(Read(translation)));
    }

    [Fact]
    public void Scaling_without_a_limit_is_an_error() => With("scale by cpu 70%").Says(MessageKind.Error, "no 'max'");

    private static Khan.Model.Service Read(Translation translation) => KhanList.Read(translation.Text).Services[1];

    private static Translation With(string items) =>
        Translate(
            $$"""
            services:
              db: {image: postgres}
              web:
                image: web
                cpus: 0.5
                expose: [80]
                x-crux: ['route "shop.example"', {{items}}]
            """
        );
}
