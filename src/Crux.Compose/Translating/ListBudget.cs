using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Ends a translation as soon as its result is too large, so that the rest of the project costs nothing.</summary>
internal sealed class ListBudget
{
    private long _listCharacters;
    private long _secretCharacters;

    public void SpendOnLine(Place place, int characters)
    {
        _listCharacters += characters;
        if (_listCharacters > KhanText.MaxBytes)
            throw ComposeException.TooLarge(
                place,
                $"The project's list would be larger than {KhanText.MaxBytes >> 10} KiB. Split the project."
            );
    }

    public void SpendOnSecret(Place place, int characters)
    {
        _secretCharacters += characters;
        if (_secretCharacters > Budget.MaxCharacters)
            throw ComposeException.TooLarge(
                place,
                $"The project's secrets would be larger than {Budget.MaxCharacters >> 20} MiB. Split the project."
            );
    }
}
