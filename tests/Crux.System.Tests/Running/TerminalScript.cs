namespace Crux.System.Tests.Running;

/// <summary>Types into <c>crux exec -it</c> on a real pseudo-terminal.</summary>
internal static class TerminalScript
{
    /// <summary>Python. Its arguments are those of <c>crux exec -it</c> before the <c>--</c>.</summary>
    public const string Text = """
        import fcntl, os, re, select, signal, struct, subprocess, sys, termios

        master, slave = os.openpty()
        before = termios.tcgetattr(slave)
        seen = b""

        def resize(rows, columns):
            fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

        def start(*command):
            return subprocess.Popen(
                ["crux", "exec", "--timeout", "60s", "-it", *sys.argv[1:], "--", *command], stdin=slave, stdout=slave, stderr=slave,
                env={**os.environ, "TERM": "vt220"}, start_new_session=True, preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))

        def expect(keys, pattern):
            global seen
            os.write(master, keys)
            while not (found := re.search(pattern, seen)):
                assert select.select([master], [], [], 60)[0], (pattern, seen)
                seen += os.read(master, 65536)
            seen = seen[found.end():]

        def ends(crux, *codes):
            assert crux.wait(60) in codes, (crux.returncode, seen)
            assert termios.tcgetattr(slave) == before, "The terminal was not restored."

        resize(31, 97)
        # In a container, the command may start before its terminal has a size. It then gets SIGWINCH.
        crux = start("sh", "-c", "until stty size | grep '^31'; do sleep 0.1; done; exec sh")
        expect(b"", rb"31 97\r\n")
        assert not termios.tcgetattr(slave)[3] & termios.ICANON
        expect(b"echo $TERM $(tty) >$(tty)\r", rb"vt220 /dev/pts/\d+\r\n")
        resize(40, 120)
        expect(b"until stty size | grep '^40'; do sleep 0.1; done\r", rb"40 120\r\n")
        expect(b"sh -c 'echo $((6 * 7)); exec sleep 600'\r", rb"42\r\n")
        expect(b"\x03", rb"[$#] ")
        expect(b"echo code $?\r", rb"code 130")
        expect(b"seq 20000; exit 7\r", rb"\n20000\r\n")
        ends(crux, 7)

        crux = start("no-such-program")
        expect(b"", rb"no-such-program")
        ends(crux, 1, 127, 255)

        for number in signal.SIGTERM, signal.SIGHUP:
            crux = start("sh", "-c", "echo waiting; exec sleep 7391")
            expect(b"", rb"waiting")
            crux.send_signal(number)
            ends(crux, 130, 143, -number)
        """;
}
