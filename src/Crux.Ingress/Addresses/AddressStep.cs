namespace Crux.Ingress.Addresses;

/// <summary>What the driver must do after a tick, besides holding the address in <see cref="AddressRole.Holding"/> and in no other role.</summary>
/// <param name="Send">Null for nothing.</param>
/// <param name="Announce">Tell the network that this machine has the address.</param>
/// <param name="Probe">Ask the network whether any machine has it, and pass the answer to <see cref="AddressMachine.NoteProbe"/>.</param>
internal readonly record struct AddressStep(AddressMessage? Send, bool Announce, bool Probe);
