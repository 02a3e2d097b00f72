package dev.coracle.lab.violating.node;

public interface Disk {
    void sync();
}
