namespace Crux.Linux;

/// <summary>The states of a TCP socket, with the kernel's numbers.</summary>
public enum TcpState
{
    None,
    Established,
    SynSent,
    SynReceived,
    FinWait1,
    FinWait2,
    TimeWait,
    Closed,
    CloseWait,
    LastAck,
    Listening,
    Closing,
}
