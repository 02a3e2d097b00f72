/** Serialization of commands, results and states with Jackson. */
module dev.coracle.jackson {
    requires transitive com.fasterxml.jackson.databind;
    requires transitive dev.coracle;
    requires static transitive org.jspecify;

    exports dev.coracle.jackson;
}
