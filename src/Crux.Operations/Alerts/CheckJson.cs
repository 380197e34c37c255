namespace Crux.Operations.Alerts;

/// <param name="FurtherProblems">How many more there are than are listed.</param>
[AnswerOf("check")]
public sealed record CheckJson(bool Ok, List<ProblemJson> Problems, int FurtherProblems);
