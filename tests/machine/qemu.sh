# shellcheck shell=bash
# Read by ./run: one emulated machine. It needs $root from build-root, an empty folder $work, and a network namespace of its own.
readonly host_address=10.77.0.1 guest_address=10.77.0.2

# Emulation is slow, and slower on a busy host. These limits only end a test that hangs.
readonly boot_seconds=600 step_seconds=900

connect_machine() {
    ip link set lo up
    ip tuntap add tap0 mode tap
    ip address add "$host_address/24" dev tap0
    ip link set tap0 up
    ssh-keygen -q -t ed25519 -N '' -C test -f "$work/key"
}

make_disk() { cp --sparse=always "$root/disk.raw" "$work/disk.raw"; }

# Runs a command in the machine.
guest() {
    timeout --foreground "$step_seconds" ssh -F /dev/null -i "$work/key" -o BatchMode=yes -o LogLevel=ERROR -o ConnectTimeout=20 \
        -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "root@$guest_address" "$@"
}

is_on() { [ -s "$work/pid" ] && kill -0 "$(cat "$work/pid")" 2>/dev/null; }

power_on() {
    local network=$'[Match]\nName=eth0\n[Network]\n'"Address=$guest_address/24"$'\n'"Gateway=$host_address"$'\n'
    local kernel=(
        root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off systemd.hostname=m1
        systemd.wants=systemd-network-generator.service systemd.wants=systemd-networkd.service
        "systemd.set_credential_binary=network.network.10-test:$(printf %s "$network" | base64 -w 0)"
        "systemd.set_credential_binary=ssh.authorized_keys.root:$(base64 -w 0 "$work/key.pub")"
    )
    nice qemu-system-x86_64 -accel tcg -cpu Westmere -smp 2 -m 2G -nodefaults -display none -no-reboot -daemonize -pidfile "$work/pid" \
        -kernel "$root/vmlinuz" -initrd "$root/initrd.img" -append "${kernel[*]}" \
        -chardev "file,id=console,path=$work/console.log,append=on" -serial chardev:console -device virtio-rng-pci \
        -drive "file=$work/disk.raw,format=raw,if=virtio,cache=unsafe" \
        -netdev tap,id=lan,ifname=tap0,script=no,downscript=no -device virtio-net-pci,netdev=lan,romfile=
    local deadline=$((SECONDS + boot_seconds))
    until guest true </dev/null 2>/dev/null; do
        if ! is_on || [ $SECONDS -gt $deadline ]; then
            echo "The machine did not boot. Its console ends with:"
            tail -n 30 "$work/console.log"
            return 1
        fi
        sleep 2
    done
}

wait_until_off() {
    local deadline=$((SECONDS + boot_seconds))
    while is_on; do
        [ $SECONDS -lt $deadline ] || { echo "The machine is still on."; return 1; }
        sleep 1
    done
    rm -f "$work/pid"
}

cut_power() {
    ! is_on || kill -KILL "$(cat "$work/pid")"
    wait_until_off
}
