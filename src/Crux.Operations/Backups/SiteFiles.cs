using System.Formats.Tar;
using Crux.Backups.Repository;
using Crux.Backups.Sites;
using Crux.Operations.Files;
using Crux.Operations.Services;
using Crux.Pastiche;

namespace Crux.Operations.Backups;

/// <summary>Puts the files of a site's snapshot into the new flock.</summary>
internal static class SiteFiles
{
    public static async Task RestoreAsync(BackupClient client, Restic restic, SiteBackup site)
    {
        if (site.Contents.Files == 0)
            return;
        var (count, standalone) = (0, site.Contents.Standalone.ToHashSet());
        await restic.DumpAsync(site.Snapshot.Id, $"/{SiteBackup.FilesFolder}", UploadAllAsync, client.Cancellation);
        if (count != site.Contents.Files)
            throw new Failure(
                ExitCode.Refused,
                $"The snapshot has {count} of its {site.Contents.Files} files. Choose another with --snapshot."
            );

        async Task UploadAllAsync(Stream archive, CancellationToken token)
        {
            using var progress = client.Session.StartProgress();
            await using var entries = new TarReader(archive, leaveOpen: true);
            while (await entries.GetNextEntryAsync(copyData: false, token) is { } entry)
            {
                if (entry.EntryType == TarEntryType.Directory)
                    continue;
                progress.Show($"Restoring file {++count} of {site.Contents.Files}");
                using var shown = client.Session.StartProgress();
                using var upload = await Upload.OfOutputAsync(
                    spool => (entry.DataStream ?? Stream.Null).CopyToAsync(spool, token),
                    shown,
                    token
                );
                if (upload.Checksum.Hex != Path.GetFileName(entry.Name))
                    throw new Failure(
                        ExitCode.Refused,
                        $"The snapshot's file {entry.Name} is damaged. Choose another snapshot with --snapshot."
                    );
                var marks = standalone.Contains(upload.Checksum.Hex) ? FileMarks.Standalone : FileMarks.None;
                await upload.SendAsync(client.Session, client.Node, marks, shown, token);
            }
        }
    }
}
