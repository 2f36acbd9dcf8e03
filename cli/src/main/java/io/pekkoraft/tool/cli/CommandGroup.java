package io.pekkoraft.tool.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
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
   * Adds the commands of the groups to {@code parent} as subcommands, and changes the parent's help
   * so that it lists all of them under the headings of their groups.
   *
   * <p>Inspecting all commands would take most of the time of a short command. If some commands are
   * named in {@code words}, the others are therefore added only when the help is printed.
   */
  static void addTo(CommandLine parent, List<CommandGroup> groups, List<String> words) {
    var all = groups.stream().flatMap(group -> group.commands.stream()).toList();
    var named = all.stream().filter(command -> words.contains(nameOf(command))).toList();
    (named.isEmpty() ? all : named).forEach(parent::addSubcommand);
    var sections = parent.getHelpSectionMap();
    sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, help -> "");
    sections.put(
        UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
        partialHelp -> {
          all.stream()
              .filter(command -> !parent.getSubcommands().containsKey(nameOf(command)))
              .forEach(parent::addSubcommand);
          var help = new Help(parent.getCommandSpec(), partialHelp.colorScheme());
          return groups.stream().map(group -> group.render(help)).collect(Collectors.joining());
        });
  }

  private static String nameOf(Class<?> command) {
    return command.getAnnotation(Command.class).name();
  }

  private String render(Help help) {
    var own = new LinkedHashMap<String, Help>();
    for (var command : commands) {
      own.put(nameOf(command), help.subcommands().get(nameOf(command)));
    }
    return help.createHeading("%n" + task + ":%n") + help.commandList(own);
  }
}
