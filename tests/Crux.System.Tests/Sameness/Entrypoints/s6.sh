#!/bin/sh -e
# Like images that use s6-overlay: it insists on pid 1, and gives its user the ids PUID and PGID.
[ $$ = 1 ] || { echo "This image's init must have pid 1." >&2; exit 100; }
sed -i "s/^abc:x:[0-9]*:[0-9]*:/abc:x:${PUID:-911}:${PGID:-911}:/" /etc/passwd
chown -R "${PUID:-911}:${PGID:-911}" /config
rm -rf /run/service
cp -R /etc/services.d /run/service
exec s6-svscan /run/service
