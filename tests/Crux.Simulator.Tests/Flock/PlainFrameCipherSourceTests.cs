using System.Security.Cryptography;
using Crux.Machines;
using Crux.Machines.Flock.Keys;
using Crux.Simulator.Flock;

namespace Crux.Simulator.Tests.Flock;

public sealed class PlainFrameCipherSourceTests
{
    [Fact]
    public void Its_cookies_are_those_of_a_real_node()
    {
        var (random, key, mac) = (new SeededRandom(1), new byte[IFrameCipherSource.KeyBytes], new byte[HMACSHA256.HashSizeInBytes]);
        for (var length = 0; length < 100; length++)
        {
            var text = new byte[length];
            random.Fill(key);
            random.Fill(text);
            new PlainFrameCipherSource().Authenticate(key, text, mac);
            Assert.Equal(HMACSHA256.HashData(key, text), mac);
        }
    }
}
