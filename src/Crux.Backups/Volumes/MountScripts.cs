namespace Crux.Backups.Volumes;

/// <summary>
/// The shell scripts that give mounts the content of a copy in <c>$SOURCE</c>. Each gets the mounts as its arguments.
/// A mount can't be renamed as a volume is: it may be a mount point, and the node may consent to nothing beside it.
/// So the new content goes into a folder inside it, and then moves up.
/// </summary>
/// <remarks>The mount of a file is a folder that can't be written, with that file as <c>file</c>.</remarks>
internal static class MountScripts
{
    /// <summary>Prints the name of each mount that holds data.</summary>
    public const string ListFilled = """
        for mount; do
          [ -z "$(find "$mount" -mindepth 1 ! -empty -print -quit)" ] || echo "${mount#./}"
        done
        """;

    /// <summary>Changes nothing of the present content, and fails if <see cref="Exchange"/> could not replace it.</summary>
    public const string Prepare = $$"""
        {{Start}}
        fail() { echo "$*" >&2; exit 1; }
        list() (cd "$1"; find . -path "$long*" -prune -o -type f -printf '%s %p\0' -o -printf '%y %p\0%l\0' | sort -z | cksum)
        long=$(printf '%3900s' '' | tr ' ' '?')
        for mount; do
          if [ ! -w "$mount" ]; then
            [ -f "$mount/file" ] && [ -w "$mount/file" ] || fail "${mount#./} can't be written"
            [ "$(ls -A "$SOURCE/$mount")" = file ] || fail "${mount#./} is a file, and the snapshot has a folder"
            continue
          fi
          ! grep -qF " $PWD/${mount#./}/" /proc/self/mountinfo || fail "another file system is mounted inside ${mount#./}"
          fixed=$(find "$mount" ! -type l ! -writable -print -quit)
          [ -z "$fixed" ] || fail "${fixed#./} can't be replaced, because it is immutable or its owner is above 65535"
          mkdir -m 700 "$mount/$new"
          chmod g-s "$mount/$new"
          errors=$(cd "$mount/$new"; cp -a "$SOURCE/$mount/." . 2>&1) || ! printf '%s\n' "$errors" | grep -v ': File name too long$' >&2 || exit 1
          [ "$(list "$SOURCE/$mount")" = "$(list "$mount/$new")" ] || fail "the copy in ${mount#./} differs from the snapshot"
          sync -f "$mount"
        done
        """;

    /// <summary>Undoes <see cref="Prepare"/>.</summary>
    public const string Abort = $"""
        {Start}
        for mount; do rm -rf "$mount/$new"; done
        """;

    /// <summary>It can be repeated after a crash at any point. The folder's second name says that all old entries are gone.</summary>
    public const string Exchange = $$"""
        {{Start}}
        for mount; do (
          cd "$mount"
          if [ ! -w . ]; then
            cp --preserve=mode,ownership,timestamps,xattr "$SOURCE/$mount/file" file
            sync file
            exit
          fi
          if [ -d "$new" ]; then
            find . -mindepth 1 -maxdepth 1 ! -name "$new" -exec rm -rf {} +
            sync -f .
            mv -T "$new" "$new-alone"
            sync .
          fi
          if [ -d "$new-alone" ]; then
            find "$new-alone" -mindepth 1 -maxdepth 1 -exec mv -t . {} +
            rmdir "$new-alone"
          fi
          chown --reference="$SOURCE/$mount" .
          chmod "0$(stat -c %04a "$SOURCE/$mount")" .
          touch -r "$SOURCE/$mount" .
          sync -f .
        ); done
        """;

    // With the copy's id, no entry of a snapshot has that name.
    private const string Start = """
        set -e
        export LC_ALL=C
        new=.crux-restore-v1-$COPY
        """;
}
