package dev.coracle.cli.violating.internal.state;

import dev.coracle.cli.violating.Raft;
import dev.coracle.cli.violating.internal.member.Engine;

/** Breaks the order of the packages. */
interface Upwards {
    Engine laterPackage();

    Raft entryPoint();
}
