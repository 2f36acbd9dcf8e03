package io.pekkoraft.tool.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * A set of related subcommands, which {@code --help} lists under a common heading.
 *
 * @param task the heading, such as "Back up and restore"
 */
record CommandGroup(String task, List<Class<?>> commands) {
  CommandGroup(String task, Class<?>... commands) {
    this(task, List.of(commands));
  }

  /**
   * Adds the commands of all groups to {@code parent} as subcommands, and changes the parent's help
   * so that it lists them under the headings of their groups.
   */
  static void addAll(CommandLine parent, List<CommandGroup> groups) {
    groups.forEach(group -> group.commands.forEach(parent::addSubcommand));
    var sections = parent.getHelpSectionMap();
    sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, help -> "");
    sections.put(
        UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
        help -> groups.stream().map(group -> group.render(help)).collect(Collectors.joining()));
  }

  private String render(Help help) {
    var own = new LinkedHashMap<>(help.subcommands());
    own.values().removeIf(it -> !commands.contains(it.commandSpec().userObject().getClass()));
    return help.createHeading("%n" + task + ":%n") + help.commandList(own);
  }
}
