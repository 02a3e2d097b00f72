package dev.coracle.lab.violating.node;

public class RaftNode {
    public void run() {}
}
