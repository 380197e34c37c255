namespace Crux.Launcher.Networks;

/// <summary>Who listens on a port of an instance, at one address.</summary>
internal enum PortHolder
{
    Nobody,
    Instance,
    Stranger,
}
