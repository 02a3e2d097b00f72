package dev.coracle.lab.violating.internal.state.machine;

import dev.coracle.lab.violating.Raft;
import dev.coracle.lab.violating.internal.assembly.member.Engine;

/** Breaks the order of the packages. */
interface Upwards {
    Engine laterPackage();

    Raft entryPoint();
}
