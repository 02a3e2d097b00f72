package dev.coracle.lab.violating.metrics;

import dev.coracle.lab.violating.internal.assembly.member.Engine;

/** Uses an internal class of another module. */
interface Outsider {
    Engine internal();
}
