// A Begatfile has the tokens and the errors of a list.
[assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Crux.Begat")]
// Compose splits the lines of x-crux into tokens.
[assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Crux.Compose")]
