/**
 * Runs scripts of commands, and compares their output byte for byte with the expected text. There are three script
 * languages: one controls a cluster of {@link dev.coracle.raft.RawNode}s step by step, one tests quorum calculations,
 * and one tests configuration changes. They are the languages of etcd's raft library, so each library can run the
 * other's scripts.
 *
 * <p>{@link dev.coracle.lab.script.Conformance} runs whole directories, and {@link dev.coracle.lab.script.ScriptRunner}
 * runs one file.
 */
@NullMarked
package dev.coracle.lab.script;

import org.jspecify.annotations.NullMarked;
