package dev.coracle.testsupport.mutants;

/**
 * A deliberate bug for mutation testing, defined as one text replacement in one source file.
 *
 * @param name a short description of the bug
 * @param rule the name of, or a reference to, the correctness rule that the bug violates
 * @param file the path of the source file, relative to dev/coracle in its module
 * @param oldText the text to replace, which must occur exactly once in the file
 * @param newText the replacement text
 */
public record Mutant(String name, String rule, String file, String oldText, String newText) {
    /** The binary name of the class that changes. */
    public String className() {
        return MutatingClassLoader.className(file);
    }

    /**
     * Returns the source code with this bug applied.
     *
     * @throws AssertionError if the old text does not occur exactly once
     */
    public String plantIn(String source) {
        int at = source.indexOf(oldText);
        if (at < 0 || source.indexOf(oldText, at + 1) >= 0) {
            throw new AssertionError(name + ": its old text stands in " + file
                    + (at < 0 ? " nowhere" : " twice or more") + ", and must exactly once: " + oldText);
        }
        return source.substring(0, at) + newText + source.substring(at + oldText.length());
    }
}
