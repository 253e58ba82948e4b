/* Manifests whose lists are sealed into runs. */
#include "meter.h"

int main(void) {
    return writer_tests() | window_tests();
}
