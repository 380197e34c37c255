using System.Text;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>Runs a program such as nft or wg in the calling thread's network namespace, and waits for it.</summary>
internal static class NetworkTool
{
    public static (bool Succeeded, string Output) Run(
        string path,
        string[] arguments,
        string standardInput = "",
        string[]? environment = null
    )
    {
        var (input, output) = (Libc.CreatePipe(), Libc.CreatePipe());
        using SafeFileHandle inReader = input.Reader,
            inWriter = input.Writer,
            outReader = output.Reader,
            outWriter = output.Writer;
        var pid = Spawner.Start([path, .. arguments], environment ?? [], new(outWriter, Input: inReader));
        inReader.Dispose();
        outWriter.Dispose();
        string text;
        int status;
        try
        {
            // These programs read all of their input before they write.
            using (var stream = new FileStream(inWriter, FileAccess.Write, bufferSize: 0))
                stream.Write(Encoding.ASCII.GetBytes(standardInput));
            using var reader = new StreamReader(new FileStream(outReader, FileAccess.Read, bufferSize: 0));
            text = reader.ReadToEnd();
        }
        finally
        {
            Libc.WaitPid(pid, out status, 0);
        }
        return (status == 0, text);
    }
}
