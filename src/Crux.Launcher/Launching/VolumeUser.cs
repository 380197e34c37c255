using System.Globalization;
using System.Text;
using Crux.Plumbing;

namespace Crux.Launcher.Launching;

/// <summary>The file that has the uid of one instance's volumes, in the folder that holds them.</summary>
internal static class VolumeUser
{
    private const string FileName = ".uid-v1";

    public static uint? Read(string folder)
    {
        var path = Path.Combine(folder, FileName);
        return
            DurableFile.IsThere(path)
            && uint.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var user)
            ? user
            : null;
    }

    public static void Write(string folder, uint user) =>
        DurableFile.Replace(Path.Combine(folder, FileName), Encoding.ASCII.GetBytes($"{user}\n"));
}
