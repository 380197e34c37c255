using Crux.Backups;
using Crux.Operations;
using Crux.Operations.Backups;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Cli.Tests.Placement;

/// <summary>What an operator is told between the loss of a volume's machine and its restore.</summary>
public sealed class LostVolumeTests
{
    private const string Id = "shop.0.uploads";

    private readonly VolumeState _away = new()
    {
        Id = Id,
        Node = "n3",
        State = VolumeStates.Unknown,
        Users = { "web1" },
    };

    [Theory]
    [InlineData("web1", "shop.0")]
    [InlineData("db1", "db1.0")]
    [InlineData("cache1", "")]
    public void A_service_is_told_of_the_snapshots_of_all_that_it_mounts(string service, string expected)
    {
        PartState[] parts =
        [
            new() { Subject = "site" },
            new() { Subject = "shop.0", NodeIsAway = true },
            new() { Subject = "db1.0", NodeIsAway = true },
            new() { Subject = "cache1.0" },
        ];

        Assert.Equal(expected, string.Join(' ', LostVolumes.Of(service, parts, [_away]).Select(it => it.Subject)));
    }

    [Theory]
    [InlineData(1_000, true, "n1 still has shop.0 .* 'crux volume rm shop.0.uploads --node n3 --lost --use-orphan'")]
    [InlineData(1_000, false, "the newest data of shop.0 is the snapshot")]
    [InlineData(3_000, true, "the newest data of shop.0 is the snapshot")]
    public void A_copy_that_a_move_has_left_is_offered_before_an_older_snapshot(
        long snapshotUnixMs,
        bool isKept,
        string expected
    )
    {
        _away.Move = new() { Record = new() { EndedUnixMs = 2_000 } };
        VolumeState left = new()
        {
            Id = Id,
            Node = "n1",
            IsOldCopy = true,
        };
        PartState part = new()
        {
            Subject = "shop.0",
            Node = "n3",
            Newest = new() { Id = "0123456789abcdef", UnixMs = snapshotUnixMs },
        };

        Assert.Matches(expected, BackupText.AdviseOnLoss(part, isKept ? [_away, left] : [_away]));
    }

    [Fact]
    public void The_restore_is_offered_before_an_empty_volume()
    {
        var refusal = Assert.Throws<Failure>(() => new VolumeRemoval(Id).Choose([_away]));

        Assert.Matches("volume restore .* without the data", refusal.Message);
        Assert.Matches("volume restore .* without the data, run 'crux volume rm", VolumeAdvice.ForLost(Id));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(VolumeStates.Missing, false)]
    [InlineData(VolumeStates.Orphaned, false)]
    [InlineData(VolumeStates.Unused, true)]
    public void A_restore_ends_when_proctor_knows_of_the_volume(string? state, bool expected)
    {
        VolumeState[] volumes = state is null
            ? [_away]
            :
            [
                _away,
                new()
                {
                    Id = Id,
                    Node = "n1",
                    State = state,
                },
            ];

        Assert.Equal(expected, RestoredVolumes.AreReported("shop.0", "n1", volumes));
    }

    [Fact]
    public void Data_in_the_way_of_a_restore_is_called_an_old_copy_if_it_is_one()
    {
        VolumeState[] volumes =
        [
            _away,
            new()
            {
                Id = Id,
                Node = "n1",
                IsOldCopy = true,
            },
        ];

        Assert.Contains("old copy of shop.0 from before a move", RestoredVolumes.FindOldCopy("shop.0", "n1", volumes));
        Assert.Null(RestoredVolumes.FindOldCopy("shop.0", "n2", volumes));
    }
}
