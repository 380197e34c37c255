namespace Crux.Backups.Volumes;

/// <summary>The shell scripts that run confined to volumes. Each gets the volumes as its arguments.</summary>
internal static class VolumeScripts
{
    /// <summary>
    /// Fails unless every later write will set its file's ctime. A write through a memory mapping does so only if the page was clean,
    /// and only on these file systems.
    /// </summary>
    public const string Flush = """
        for volume; do case $(stat -f -c %T "$volume") in ext2/ext3 | xfs | btrfs) ;; *) exit 1 ;; esac; done
        sync -f "$@"
        """;

    /// <summary>Prints the bytes that the volumes take on disk. It fails if anything was left out but files that have vanished.</summary>
    public const string Measure = """
        export LC_ALL=C
        report=$(du -scB1 "$@" 2>&1 | grep -v '^[0-9]*\s\./\|: No such file or directory$')
        total=${report%?total}
        case $total in '' | *[!0-9]*) exit 1 ;; esac
        echo "$total"
        """;

    /// <summary>
    /// Keeps the working folder a copy of <c>$SOURCE</c>. It first prints "clones" or "copies". For each line "running TIME" or
    /// "frozen TIME" it makes a pass and prints "done". A file that has changed after that time is copied again by the next pass.
    /// </summary>
    /// <remarks>
    /// A program can set a file's size and time back, but not its inode and its ctime. So a pass deletes all but the files for which
    /// those are as before the last pass, and <c>cp</c> adds what is missing. Size and time must match too, because a copy may have failed.
    /// That is checked after each running pass, so a frozen one walks only the source, and names to <c>cp</c> what is missing.
    /// <c>cp</c> opens files by their paths, so what it has just added is in doubt if a folder above may have been renamed and renamed back.
    /// That changes the ctimes of the folder and its parent. If such a folder has a file with several names, all of those are in doubt.
    /// <c>tar</c> gives folders their attributes, which <c>cp</c> can't without their content. If a missing file has several names,
    /// or anything fails, <c>cp</c> walks both trees. Paths that are too long are left out, and a <see cref="TreeSurvey"/> names them.
    /// Neither program can take an extended attribute from a folder, so the script fails if the copy has one too many.
    /// </remarks>
    public const string Stage = $$"""
        set -e
        export LC_ALL=C
        copy=$PWD work=/tmp
        if [ -w . ]; then work=$PWD/.work; mkdir "$work"; fi
        sample=$(find "$SOURCE/$1" -type f -size +0 -print -quit) || true
        if cp --reflink=always "$sample" "$1/sample" 2>/dev/null; then echo clones; else echo copies; fi
        rm -f "$1/sample"
        cd "$work"
        : >copied; : >lacking; : >extra; : >changed; : >missing; : >linked
        pass=0 is_compared=yes
        shapes() { cut -z -d ' ' -f 3- | sort -z; }
        paths() { grep -z "$1" | cut -z -d ' ' -f 4- | sort -z -u; }
        compare() {
          (cd "$copy"; find "$@" {{Shape}} ! -type d -links +1 -fprintf "$work/linked" {{FileShape}}) >held
          sort -z -o held held
          shapes <copied >expected
          comm -z -23 expected held >lacking
          comm -z -13 expected held >extra
        }
        containing() { grep -z -h -F -f "$@" || [ $? = 1 ]; }
        find_doubted() {
          paths '^d' <new >touched
          sed -z 's,^, ,; s,$,//,' touched | tr '\0' '\n' >parents
          sed -z 's,^, ,; s,/\([^/]*\)$,//\1,' touched | containing parents | sed -z 's,//,/,; s,$,/,' | tr '\0' '\n' >renamed
          containing renamed missing >written
          containing renamed linked >shared
          [ ! -s shared ] || cat linked >>written
          sort -z -u -o written written
          [ ! -s written ] || comm -z -12 copied listed | shapes | comm -z -12 - written
        }
        copy_missing() {
          [ "$(wc -c <"$work/missing")" -le {{MaxMissingBytes}} ] &&
            [ -z "$(xargs -0 -r sh -c 'find "$@" -maxdepth 0 -links +1' sh <"$work/files")" ] &&
            xargs -0 -r cp -a --parents -t "$copy" <"$work/files" &&
            tar -c -f "$work/folders.tar" {{TarOptions}} --no-recursion --null -T "$work/folders" &&
            tar -x -f "$work/folders.tar" {{TarOptions}} -p --delay-directory-restore -C "$copy"
        }
        count_attributes() {
          tar -c -f - {{TarOptions}} --no-recursion --null -T "$work/changed" 2>/dev/null |
            tar -t -vv -f - {{TarOptions}} | grep -c '^  x: ' || true
        }
        while read -r state since; do
          pass=$((pass + 1))
          [ -n "$is_compared" ] || compare "$@"
          [ "$state" = frozen ] || (cd "$SOURCE"; {{Flush}}) || since=0
          (cd "$SOURCE"; find "$@" \( -newerct "@$since" -printf "new $pass " -o -printf '%i %C@ ' \) {{Shape}}) 2>/dev/null |
            sort -z >listed
          comm -z -23 copied listed | shapes >old
          comm -z -13 copied listed | shapes >new
          find_doubted >doubted
          { comm -z -23 old lacking; cat extra doubted; } >stale
          { comm -z -23 lacking old; cat new doubted; } >missing
          paths '^[^d]' <missing >files
          { paths '^d' <missing; sed -z 's,/[^/]*$,,' files; } | sort -z -u >folders
          [ $pass = 1 ] || sort -z -u -o changed changed folders
          { paths '^[^d]' <stale; paths '^d' <stale | comm -z -23 - folders; } >doomed
          (cd "$copy"; xargs -0 -r rm -rf --) <doomed
          mv listed copied
          cd "$SOURCE"
          if [ "$state" != frozen ]; then
            cp -a -u --remove-destination -t "$copy" "$@" 2>/dev/null || true
          elif ! copy_missing 2>/dev/null; then
            (cd "$copy"; xargs -0 -r rm -f -- 2>/dev/null || true) <"$work/files"
            cp -a -u --remove-destination -t "$copy" "$@" 2>"$work/errors" || {
              [ $? = 1 ] && [ -s "$work/errors" ] && ! grep -v ': File name too long$' "$work/errors" >&2 || exit 1
            }
          fi
          if [ "$state" = frozen ] && [ "$(cd "$copy"; count_attributes)" -gt "$(count_attributes)" ]; then
            echo "A folder has lost an extended attribute meanwhile." >&2
            exit 1
          fi
          cd "$work"
          is_compared=
          [ "$state" = frozen ] || { compare "$@"; is_compared=yes; }
          echo done
        done
        """;

    /// <summary>Turns zeros into holes. It leaves programs alone, because a write takes their privileges away.</summary>
    public const string DigHoles = """
        find "$@" -type f -size +64k ! -perm /6111 -writable -exec sh -ec '
          for file; do
            time=$(stat -c %.9Y "$file")
            fallocate --dig-holes "$file" || true
            touch -m -d "@$time" "$file"
          done' sh {} +
        """;

    /// <summary>Reads <see cref="JobNews.RawLinks"/>, and gives each of those links its target. Owners and times stay.</summary>
    public const string MendLinks = """
        xargs -0 -r -n 2 sh -ec '
          [ -L "$1" ] || exit 0
          folder=${1%/*}
          owner=$(stat -c %u:%g "$1") time=$(stat -c %.9Y "$1") folder_time=$(stat -c %.9Y "$folder")
          rm "$1"
          ln -sT -- "$2" "$1"
          chown -h "$owner" "$1"
          touch -h -m -d "@$time" "$1"
          touch -m -d "@$folder_time" "$folder"' sh
        """;

    /// <summary>For <c>find</c>: an entry's type, size, time and path.</summary>
    private const string Shape = $@"\( -type d -printf 'd 0 %T@ %p\0' -o -printf {FileShape} \)",
        FileShape = @"'%y %s %T@ %p\0'";

    private const string TarOptions = "--format=posix --numeric-owner --acls --xattrs --xattrs-include='*'";

    /// <summary>If the list of what is missing is longer, one walk of both trees is faster.</summary>
    private const string MaxMissingBytes = "2000000";

    /// <summary>Gives a new ctime to each file that has changed after a time.</summary>
    public static string MarkChanged(long sinceUnixSeconds) =>
        $$"""find "$@" -type f -newerct @{{sinceUnixSeconds}} -exec touch -a -c -h {} +""";

    public static string[] CommandOf(string script, IEnumerable<string> volumes) =>
        ["sh", "-c", script, "sh", .. volumes.Select(name => $"./{name}")];
}
