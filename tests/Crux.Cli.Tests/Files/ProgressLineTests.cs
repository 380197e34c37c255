using Crux.Cli.Text;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Cli.Tests.Files;

public sealed class ProgressLineTests
{
    [Fact]
    public void A_pipe_gets_a_line_only_when_the_text_has_changed()
    {
        using var error = new StringWriter();
        var time = new FakeTimeProvider();
        using var progress = new ProgressLine(
            new Terminal
            {
                Out = TextWriter.Null,
                Error = error,
                Variable = _ => null,
            },
            time
        );

        foreach (var text in new[] { "0 of 2", "0 of 2", "1 of 2", "1 of 2", "1 of 2", "0 of 2" })
        {
            time.Advance(TimeSpan.FromSeconds(3));
            progress.Show(text);
            progress.Show("too soon");
        }

        Assert.Equal("0 of 2\n1 of 2\n0 of 2\n", error.ToString());
    }
}
