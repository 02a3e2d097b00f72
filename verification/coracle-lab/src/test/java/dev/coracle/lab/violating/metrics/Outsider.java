package dev.coracle.cli.violating.metrics;

import dev.coracle.cli.violating.internal.member.Engine;

/** Uses an internal class of another module. */
interface Outsider {
    Engine internal();
}
