namespace Crux.Machines.Flock.Membership;

/// <summary>Hears of every change of a record in a view, while it happens. For checkers, which must not call back.</summary>
public interface IViewWitness
{
    /// <summary>One record has changed.</summary>
    void Changed(in LifeChange change);

    /// <summary>Some came together; they are not told one by one as well.</summary>
    void Came(in Arrivals arrivals);
}
