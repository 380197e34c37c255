using Crux.Ingress.Tables;

namespace Crux.Ingress.Tests;

public sealed class PasswordDelayTests
{
    private static readonly IngressTable Served = With("1", "ann:old"),
        Changed = With("2", users: null);

    private static readonly Instant Start = new(1);

    [Fact]
    public void A_changed_password_closes_no_route_while_it_is_being_fetched()
    {
        var delay = new PasswordDelay();

        Assert.True(delay.Holds(Changed, Served, Start));
        Assert.False(delay.Holds(With("2", "ann:new"), Served, Start));
        Assert.True(delay.Holds(Changed, Served, Start + PasswordDelay.Limit));
    }

    [Fact]
    public void The_old_password_ends_soon_even_if_the_new_one_never_comes()
    {
        var delay = new PasswordDelay();

        Assert.True(delay.Holds(Changed, Served, Start));
        Assert.False(delay.Holds(With("3", users: null), Served, Start + PasswordDelay.Limit));
    }

    [Fact]
    public void An_open_route_that_gains_a_password_closes_at_once() =>
        Assert.False(new PasswordDelay().Holds(Changed, new() { Routes = { new TableRoute { Host = "a" } } }, Start));

    [Fact]
    public void An_apply_waits_for_a_password_but_not_for_one_that_never_comes()
    {
        var delay = new PasswordDelay();

        Assert.False(delay.Expects(Served, Start));
        Assert.True(delay.Expects(Changed, Start));
        Assert.False(delay.Expects(Changed, Start + PasswordDelay.Limit));
    }

    private static IngressTable With(string reference, string? users)
    {
        var password = new TablePassword { Reference = reference };
        if (users is not null)
            password.Users = users;
        var options = new TableOptions { Guards = new() { Password = password } };
        return new()
        {
            Routes =
            {
                new TableRoute { Host = "a", Options = options },
            },
        };
    }
}
