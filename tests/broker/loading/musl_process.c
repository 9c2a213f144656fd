/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Loads the module as the broker does, with all its symbols resolved at once, and asks it for its plugin version.
 */
#include <dlfcn.h>
#include <stdio.h>

int main(int argc, char **argv) {
    void *module = argc == 2 ? dlopen(argv[1], RTLD_NOW) : NULL;
    int (*version)(int, const int *) = NULL;
    if (module != NULL) {
        *(void **)&version = dlsym(module, "mosquitto_plugin_version");
    }
    if (version == NULL) {
        puts(dlerror());
        return 1;
    }
    puts(version(1, &(int){5}) == 5 ? "loaded" : "it is for another version of the plugin API");
    return 0;
}
