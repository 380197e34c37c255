using System.Text;
using Microsoft.Extensions.Configuration.Ini;

namespace Crux.Operations.Settings;

/// <summary>Settings in an INI file, as .NET's configuration reads them. Its reader reports no lines, so it gets one at a time.</summary>
internal static class IniSettings
{
    public static List<Setting> Read(string text)
    {
        List<Setting> settings = [];
        var section = "";
        foreach (var (index, line) in text.Split('\n').Select(line => line.Trim()).Index())
        {
            if (line is ['[', .., ']'])
                section = line;
            else if (line is [not (';' or '#' or '/'), ..])
                settings.AddChecked(ReadLine(section, line, index + 1));
        }
        return settings;
    }

    private static Setting ReadLine(string section, string line, int number)
    {
        try
        {
            var (key, value) = IniStreamConfigurationProvider
                .Read(new MemoryStream(Encoding.UTF8.GetBytes($"{section}\n{line}")))
                .Single();
            return new(key, value ?? "", number);
        }
        catch (Exception problem) when (problem is FormatException or InvalidOperationException)
        {
            throw new SettingsException(number, "write [SECTION] or KEY=VALUE, or start a comment with ;");
        }
    }
}
