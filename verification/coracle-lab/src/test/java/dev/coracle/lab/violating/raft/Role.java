package dev.coracle.lab.violating.raft;

abstract class Role {
    static class Follower extends Role {}

    public static class Leader extends Role {}
}
