package dev.coracle.node;

import dev.coracle.node.internal.base.NodeSettings;

/** Lets tests in the internal packages see the settings that a builder has produced. */
public final class NodeConfigs {
    private NodeConfigs() {}

    public static NodeSettings settingsOf(NodeConfig config) {
        return config.settings;
    }
}
