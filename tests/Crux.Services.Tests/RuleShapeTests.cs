using Crux.Machines.Trust;
using Crux.Services.Trust;

namespace Crux.Services.Tests;

public sealed class RuleShapeTests
{
    [Fact]
    public void Rules_about_everybody_are_made_once_and_not_repeated_beyond_what_an_answer_may_be()
    {
        var methods = Enumerable.Range(0, TrustRule.MaxMethods).Select(number => $"{new string('M', 150)}{number}").ToList();
        var rules = Enumerable.Range(0, 16).Select(number => RuleChange.Add(new(TrustEffect.Deny, new("main", $"caller{number}"), new("main", TrustParty.Any), methods)));
        var set = RuleSet.Empty.With([.. rules], out _)!;
        Assert.True(InstanceName.TryParse("galumph2_3", out var instance, out _));

        var few = RuleShape.ToProto(set, Enumerable.Repeat(("main", instance), 2))!;

        Assert.Equal(16, few[1].Rules.Count(rule => rule.Methods.Count == methods.Count));
        Assert.Same(few[0].Rules[^1], few[1].Rules[^1]);
        Assert.Null(RuleShape.ToProto(set, Enumerable.Repeat(("main", instance), RuleShape.MaxTargets)));
    }
}
