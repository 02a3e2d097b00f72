package dev.coracle.examples.demo;

/** Signals that the demo cannot continue. The message is all that the user needs to see. */
final class DemoFailedException extends Exception {
    private static final long serialVersionUID = 1L;

    DemoFailedException(String text) {
        super(text);
    }
}
