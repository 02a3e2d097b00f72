/**
 * The command {@code race}: the same load on Coracle and on other implementations of Raft, each in processes of its own.
 *
 * <p>{@code RaceOptions} makes a {@code Plan}. {@code Race} or {@code FailoverRace} follows it and gives orders to a {@code
 * Cluster} for each contestant, whose processes each run a {@code Trial}. {@code Report} prints what they found.
 */
@NullMarked
package dev.coracle.race;

import org.jspecify.annotations.NullMarked;
