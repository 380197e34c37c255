using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

public sealed class SaltIndexTests
{
    /// <summary>A sender that isn't found gets a new window, and its frames can be replayed.</summary>
    [Theory]
    [InlineData(1, 12)]
    [InlineData(2, 400)]
    public void While_it_grows_and_shrinks_it_finds_what_a_dictionary_finds(ulong seed, int salts)
    {
        var (random, index, model) = (new SeededRandom(seed), new SaltIndex(seed), new Dictionary<ulong, Sender>());
        for (var step = 0; step < 8_000; step++)
        {
            var (salt, adds) = ((ulong)random.Next(salts), random.Next(20) > 0 == (step / 2_000 % 2 == 0));
            if (adds && !model.ContainsKey(salt))
                index.Add(model[salt] = new Sender(salt));
            else if (!adds && model.Remove(salt, out var gone))
                index.Remove(gone);
            Assert.Equal(model.Count, index.Count);
            for (salt = 0; salt < (ulong)salts; salt++)
                Assert.Same(model.GetValueOrDefault(salt), index.Find(salt));
        }
    }
}
