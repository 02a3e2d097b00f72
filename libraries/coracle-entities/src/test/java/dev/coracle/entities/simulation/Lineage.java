package dev.coracle.entities.simulation;

/**
 * The steps that have led from a call to a timer, message or task. Work that a restored shard repeats has a new ID, but
 * the same path.
 *
 * @param keepsKeys false if a step ran in a copy or below level 11, where repeated tasks may get other keys
 */
record Lineage(String path, boolean keepsKeys) {
    Lineage then(String step) {
        return new Lineage(path + "/" + step, keepsKeys);
    }

    /** Returns the lineage of a run of this work. {@code life} is null in a cluster that only tries a release. */
    Lineage in(Life life, int level) {
        String shards = life == null ? "" : life.name.replaceFirst("/.*", "");
        return new Lineage(path + " in " + shards, keepsKeys && level >= 11 && life != null && !life.isCopy());
    }
}
