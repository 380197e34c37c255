// A Begatfile has the tokens and the errors of a list.
[assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Crux.Begat")]
