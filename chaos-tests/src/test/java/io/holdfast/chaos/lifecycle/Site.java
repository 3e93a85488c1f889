package io.holdfast.chaos.lifecycle;

import java.util.Locale;

/** A site, which has one node and at most one machine of each client. */
enum Site {
    LOCAL("l1"),
    DR("d1");

    final String node;

    Site(String node) {
        this.node = node;
    }

    Site other() {
        return this == LOCAL ? DR : LOCAL;
    }

    String host(int number) {
        return "127.28." + (this == LOCAL ? 1 : 2) + "." + number;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
