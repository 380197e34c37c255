using System.Diagnostics;
using System.Text;
using Crux.Backups.Volumes;

namespace Crux.Backups.Tests;

/// <summary>A temporary folder in which scripts run, with a restic repository at <c>repository</c>.</summary>
internal sealed class ScriptFolder : IDisposable
{
    /// <summary>Makes <c>data/deep</c> with a path of over 4,096 bytes, and stays in the folder where it began.</summary>
    public const string MakeLongPath = """
        (cd data; python3 -c 'import os
        for name in ["deep"] + ["d" * 200] * 22: os.mkdir(name); os.chdir(name)
        open("too-deep", "w")')
        """;

    public string Root { get; } = Directory.CreateTempSubdirectory("crux-scripts").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Runs a script as a confined one, with <c>./data</c> as its argument.</summary>
    public async Task<(int ExitCode, byte[] Output, string Messages)> TryRunAsync(
        string folder,
        string script,
        byte[]? input = null
    )
    {
        var command = VolumeScripts.CommandOf(script, ["data"]);
        using var shell = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                WorkingDirectory = Directory.CreateDirectory(Path.Combine(Root, folder)).FullName,
                Environment =
                {
                    ["RESTIC_REPOSITORY"] = Path.Combine(Root, "repository"),
                    ["RESTIC_PASSWORD"] = "test",
                },
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        await shell.StandardInput.BaseStream.WriteAsync(input, Cancel);
        shell.StandardInput.Close();
        var messages = shell.StandardError.ReadToEndAsync(Cancel);
        using var output = new MemoryStream();
        await shell.StandardOutput.BaseStream.CopyToAsync(output, Cancel);
        await shell.WaitForExitAsync(Cancel);
        return (shell.ExitCode, output.ToArray(), await messages);
    }

    /// <summary>Demands success. The output is read as Latin-1, so that each byte is one character.</summary>
    public async Task<string> RunAsync(string folder, string script, byte[]? input = null)
    {
        var (code, output, messages) = await TryRunAsync(folder, $"set -e\n{script}", input);
        Assert.True(code == 0, messages);
        return Encoding.Latin1.GetString(output);
    }

    public async Task<TreeSurvey> SurveyAsync(string folder)
    {
        var (_, output, messages) = await TryRunAsync(folder, TreeSurvey.Script);
        var survey = new TreeSurvey();
        survey.Add(output);
        Assert.Equal("", messages);
        Assert.True(survey.IsComplete);
        return survey;
    }

    // .NET can delete neither a name that is not UTF-8 nor a path that is too long.
    public void Dispose()
    {
        using var removal = Process.Start("rm", ["-rf", Root]);
        removal.WaitForExit();
    }
}
