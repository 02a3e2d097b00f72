package dev.coracle.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.w3c.dom.Document;

/**
 * A module of the project.
 *
 * @param folder the top-level folder that contains it
 */
record MavenModule(String folder, Document pom) {
    static List<MavenModule> findAll(Path project) throws Exception {
        List<MavenModule> modules = new ArrayList<>();
        try (Stream<Path> directories = Files.find(
                project,
                2,
                (path, attributes) -> path.getFileName().toString().startsWith("coracle-")
                        && Files.exists(path.resolve("pom.xml")))) {
            for (Path directory : directories.toList()) {
                modules.add(
                        new MavenModule(project.relativize(directory).getName(0).toString(), read(directory)));
            }
        }
        return modules;
    }

    private static Document read(Path directory) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(directory.resolve("pom.xml").toFile());
    }

    String artifactId() {
        return select("/project/artifactId").get(0);
    }

    /** Returns the artifact IDs of the project's modules that this one declares outside the test scope. */
    List<String> mainDependencies() {
        return select("/project/dependencies/dependency[not(scope='test')][groupId='dev.coracle']/artifactId");
    }

    /** Returns the text of the POM's elements that an XPath expression selects. */
    List<String> select(String expression) {
        List<String> texts = new ArrayList<>();
        try {
            XPathFactory.newInstance()
                    .newXPath()
                    .evaluateExpression(expression, pom, XPathNodes.class)
                    .forEach(node -> texts.add(node.getTextContent()));
        } catch (XPathExpressionException e) {
            throw new IllegalArgumentException(expression, e);
        }
        return texts;
    }
}
