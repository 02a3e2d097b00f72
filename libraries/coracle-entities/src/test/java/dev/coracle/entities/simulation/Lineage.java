package dev.coracle.entities.simulation;

/**
 * The steps that have led from a call to a timer, message or task. Work that a restored shard repeats has a new ID, but
 * the same path.
 *
 * @param inputs the inputs of the tasks whose results are among the steps, on which all later keys depend
 * @param keepsKeys false if a step ran in a copy or below level 11, where repeated tasks may get other keys
 */
record Lineage(String path, String inputs, boolean keepsKeys) {
    Lineage then(String step) {
        return new Lineage(path + "/" + step, inputs, keepsKeys);
    }

    Lineage withInput(long task) {
        return new Lineage(path, inputs + "/" + task, keepsKeys);
    }

    /** Returns the lineage of a run of this work. {@code life} is null in a cluster that only tries a release. */
    Lineage in(Life life, int level) {
        String shards = life == null ? "" : life.name.replaceFirst("/.*", "");
        return new Lineage(path + " in " + shards, inputs, keepsKeys && level >= 11 && life != null && !life.isCopy());
    }
}
