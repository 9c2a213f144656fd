# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # the variables of build.sh
#
# The parts of the machine that contain none of our code. Each function make_… fills the folder $1.
# Debian testing is the first release with Mosquitto 2.1.

guest_packages=(
    linux-image-cloud-amd64 tiny-initramfs busybox-static # the kernel's package demands a tool for initrds
    systemd-sysv dbus mount procps
    mosquitto mosquitto-clients libjansson4
    python3-venv python3-paho-mqtt curl jq
    docker.io docker-cli docker-compose
)

as_root() { unshare --mount-proc "--root=$system" "$@"; }

# The system in which the packages are built.
make_builder() {
    use_system "$1"
    make_system testing --include=ccache
}

# The machine's disk, kernel and initrd, and the files of a stand-in for the official image.
make_guest() {
    use_system "$work/guest"
    make_system testing "--include=${guest_packages[*]}"
    rm "$system/usr/sbin/policy-rc.d" "$system/etc/dpkg/dpkg.cfg.d/99mmdebstrap"
    echo machine > "$system/etc/hostname"
    echo '127.0.0.1 localhost machine' > "$system/etc/hosts"
    : > "$system/etc/resolv.conf"
    as_root usermod --append --groups docker user
    as_root systemd-machine-id-setup
    as_root systemctl disable docker.service docker.socket containerd.service # they slow each boot down
    as_root systemctl mask apt-daily.timer apt-daily-upgrade.timer getty.target
    add_shell
    add_wheel
    write_initrd "$1/initrd"
    copy_broker "$1/image"
    cp "$system"/boot/vmlinuz-* "$1/kernel"
    mkfs.ext4 -q -E lazy_itable_init=0 -d "$system" "$1/disk" 3G
}

# Only Debian unstable has a profile for Mosquitto. The machine's disk lacks these packages, because they would compile all
# their profiles at each boot.
make_apparmor() {
    use_suite "$work/apt" unstable deb
    (cd "$1" && source_apt "$work/apt" apt-get download {apparmor,libapparmor1}/unstable)
}

add_shell() {
    cat > "$system/etc/systemd/system/shell.service" << 'UNIT'
[Service]
User=user
WorkingDirectory=/home/user/clone
ExecStart=/home/user/clone/tests/install/machine/guest/shell
StandardInput=tty
TTYPath=/dev/ttyS1

[Install]
WantedBy=multi-user.target
UNIT
    as_root systemctl enable shell.service
}

# The machine has no network, so pip gets Debian's Paho as a wheel.
add_wheel() {
    as_root sh -ec 'cd /usr/lib/python3/dist-packages
        info=$(echo paho_mqtt-*.dist-info)
        touch "$info/RECORD"
        python3 -m zipfile -c "/srv/${info%.dist-info}-py3-none-any.whl" paho "$info"'
    printf '%s\n' '[global]' 'no-index = true' 'find-links = /srv' > "$system/etc/pip.conf"
}

# It only mounts the two disks. Debian's usual initrd and udev are slow on an emulated processor.
write_initrd() {
    local initrd=$work/initrd
    mkdir -p "$initrd"/{dev,disk}
    cp "$system/usr/bin/busybox" "$initrd"
    xz -dc "$system"/usr/lib/modules/*/kernel/drivers/block/virtio_blk.ko.xz > "$initrd/virtio_blk.ko"
    install /dev/stdin "$initrd/init" << 'INIT'
#!/busybox sh
set -e
/busybox insmod /virtio_blk.ko
/busybox mount -t devtmpfs dev /dev
/busybox mount -t ext4 /dev/vda /disk
/busybox mount -t ext4 /dev/vdb /disk/home
exec /busybox switch_root /disk /sbin/init
INIT
    (cd "$initrd" && find . | ./busybox cpio -o -H newc) > "$1"
}

# Debian's broker, with its libraries and the plugin's. glibc loads libgcc_s only at run time.
copy_broker() {
    mkdir "$1"
    as_root sh -ec 'tar -ch /usr/sbin/mosquitto /lib/*/libjansson.so.4 /lib/*/libgcc_s.so.1 \
        $(ldd /usr/sbin/mosquitto | grep -o "/[^ ]*")' | tar -C "$1" -x
}
