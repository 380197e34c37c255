namespace Crux.System.Tests.Guests;

/// <summary>The kernel of a guest has crashed, which user-mode Linux sometimes does. What failed after that may be no fault of Crux.</summary>
internal sealed class GuestCrashException(string message, Exception failure) : Exception(message, failure);
