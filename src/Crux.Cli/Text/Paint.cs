using Crux.Operations;
using Crux.Protos;

namespace Crux.Cli.Text;

/// <summary>States in their colours.</summary>
internal static class Paint
{
    public static Cell Of(StewardState state) =>
        new(
            Words.Of(state),
            state switch
            {
                StewardState.Ready => Tone.Good,
                StewardState.Rebuilding => Tone.Warn,
                _ => Tone.Bad,
            }
        );

    public static Cell Of(Status status) =>
        new(
            Words.Of(status),
            status switch
            {
                Status.Serving => Tone.Good,
                Status.Unhealthy => Tone.Bad,
                _ => Tone.Warn,
            }
        );

    public static Cell Of(BootState state) =>
        new(
            Words.Of(state),
            state switch
            {
                BootState.Done => Tone.Good,
                BootState.Failed => Tone.Bad,
                BootState.Idle => Tone.Faint,
                _ => Tone.Warn,
            }
        );
}
