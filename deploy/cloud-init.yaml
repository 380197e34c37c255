#cloud-config
# Makes a Debian or Ubuntu machine a node at its first boot. Replace the capitals with your own values.
# Any process on the machine can read user data from the cloud's metadata service, instances included.
# Block that service for all users but root, or fetch the flock file from your secret store in place of write_files.
# The cloud's firewall must allow UDP and TCP on ports 23123 and 23124 between the nodes.
write_files:
  - path: /run/mill.flock
    permissions: "0600"
    encoding: b64
    content: BASE64_OF_THE_FLOCK_FILE
package_update: true
# Private networks need it to reach other nodes. Add wireguard-go if the kernel has no WireGuard.
packages:
  - wireguard-tools
runcmd:
  - set -e
  - curl -fsSL -o /var/cache/crux.deb URL_OF_THE_PACKAGE
  - echo "SHA256_OF_THE_PACKAGE  /var/cache/crux.deb" | sha256sum --check
  - apt-get install -y /var/cache/crux.deb
  - fulcrum join /run/mill.flock --range 10.0.0.0/22
  - rm /run/mill.flock /var/cache/crux.deb
