/**
 * Mutation testing support, which plants bugs in copies of the project's classes to check that the tests detect them.
 */
@NullMarked
package dev.coracle.testsupport.mutants;

import org.jspecify.annotations.NullMarked;
