package dev.coracle.lab.violating.internal.state;

import dev.coracle.lab.violating.Raft;
import dev.coracle.lab.violating.internal.member.Engine;

/** Breaks the order of the packages. */
interface Upwards {
    Engine laterPackage();

    Raft entryPoint();
}
