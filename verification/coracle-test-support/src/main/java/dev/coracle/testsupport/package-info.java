/** The JUnit extensions that the root pom registers for the tests of every module, and helpers for ports and keys. */
@NullMarked
package dev.coracle.testsupport;

import org.jspecify.annotations.NullMarked;
