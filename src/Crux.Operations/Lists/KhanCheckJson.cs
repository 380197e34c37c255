namespace Crux.Operations.Lists;

/// <summary>The errors of one or more lists.</summary>
[AnswerOf("khan check")]
public sealed record KhanCheckJson(List<KhanErrorJson> Errors)
{
    public static KhanCheckJson Of(List<ListFile> files) =>
        new([.. files.SelectMany(file => file.Errors.Select(error => KhanErrorJson.Of(file.Path, error)))]);
}
