# SPDX-License-Identifier: BSD-3-Clause
"""A Debian machine in qemu, without KVM and without a network. Its user types commands over a serial port."""

import base64
import shlex
import socket
import subprocess
import time

PATIENCE_S = 900  # of the host's clock, for one command. Only a failure waits for it
DISKS = ['disk', 'home']
QEMU = '''setpriv --pdeathsig KILL qemu-system-x86_64 -accel tcg -nic none -nodefaults -display none -no-reboot -m 1024
    -device virtio-rng-pci -chardev file,id=console,path=console.log,append=on -serial chardev:console'''.split()
# The machine's clock counts 2 ns for each instruction. A busy host thus slows that clock down, and causes no timeouts.
CLOCK = ['-icount', 'shift=1']
KERNEL_OPTIONS = 'console=ttyS0 quiet no_timer_check panic=-1 mitigations=off'


class Machine:
    """It begins with the disks in the folder `built`, and keeps its changes in `folder`."""

    def __init__(self, built, folder):
        self.built, self.folder = built, folder
        for disk in DISKS:
            overlay = ['-f', 'qcow2', '-F', 'raw', '-b', built / disk, folder / disk]
            subprocess.run(['qemu-img', 'create', '-q', *overlay], check=True)

    def boot(self):
        self.port, far_end = socket.socketpair()
        command = [*QEMU, *CLOCK, '-kernel', self.built / 'kernel', '-initrd', self.built / 'initrd']
        command += ['-append', KERNEL_OPTIONS]
        command += ['-chardev', f'socket,id=shell,fd={far_end.fileno()}', '-serial', 'chardev:shell']
        for disk in DISKS:  # the host need not sync, because its cache outlives qemu
            command += ['-drive', f'file={disk},if=virtio,cache=unsafe']
        with far_end:
            self.qemu = subprocess.Popen(command, cwd=self.folder, pass_fds=[far_end.fileno()])
        self.port.settimeout(PATIENCE_S)
        self.output = self.port.makefile(encoding='utf-8', errors='replace', newline='\n')
        while self.read_line() != '== ready':
            pass
        self.run('sudo systemctl start multi-user.target')  # this waits for all enabled services

    def cut_power(self):
        """The machine loses all that its kernel has not written to the disks."""
        self.qemu.kill()
        self.qemu.wait()
        self.output.close()
        self.port.close()

    def reboot(self):
        self.start('sudo systemctl reboot')
        assert self.qemu.wait(PATIENCE_S) == 0
        self.cut_power()
        self.boot()

    def read_line(self):
        line = self.output.readline()
        assert line, 'the machine has stopped:\n' + (self.folder / 'console.log').read_text(errors='replace')
        return line.rstrip('\n')

    def start(self, commands):
        print(time.strftime('%T $'), commands[:1000], flush=True)
        self.port.sendall(base64.b64encode(commands.encode()) + b'\n')

    def run(self, commands):
        """Runs shell commands in the user's clone, and returns what they print. Each must succeed."""
        self.start(commands)
        lines = []
        while not (line := self.read_line()).startswith('== status '):
            lines.append(line)
            if line:
                print('   ', line[:300], flush=True)
        assert line == '== status 0', commands
        return '\n'.join(lines).strip()

    def wait_for(self, condition):
        self.run(f'until {condition}; do [ $SECONDS -lt 180 ]; sleep 1; done')

    def append(self, path, text):
        self.run(f'printf "%s\\n" {shlex.quote(text)} | sudo tee -a {path} > /dev/null')

    def edit(self, path, old, new):
        """`old` is a regular expression of sed, which the file must contain."""
        self.run(f'sudo grep -q {shlex.quote(old)} {path}; sudo sed -i {shlex.quote(f"s|{old}|{new}|")} {path}')
