//! Parses a tutorial's Markdown into steps.

mod comments;
#[cfg(test)]
mod tests;

pub use comments::{Metadata, Rules};

/// A parsed tutorial.
#[derive(Debug)]
pub struct Tutorial {
    pub name: String,
    pub title: String,
    pub metadata: Metadata,
    pub steps: Vec<Step>,
    /// The text after the last step.
    pub epilogue: String,
}

/// An action, and the text that leads up to it.
#[derive(Debug)]
pub struct Step {
    pub prose: String,
    /// The line of the page on which the action starts, from 1.
    pub line: usize,
    pub action: Action,
}

/// The work of one step.
#[derive(Debug, PartialEq, Eq, Hash)]
pub enum Action {
    Run(Command),
    Write { path: String, text: String },
}

/// A shell command and its expected result.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct Command {
    pub text: String,
    pub expected: Vec<String>,
    pub rules: Rules,
}

impl Command {
    /// Whether the shell returns while the command is still running.
    pub fn is_background(&self) -> bool {
        self.text.trim_end().ends_with('&')
    }

    /// Whether the command is repeated until it passes. Searches are, because indexing takes time.
    pub fn is_retried(&self) -> bool {
        let searches = ["ax search ", "ax symbols ", "ax query ", "ax x "];
        self.rules.retry || searches.iter().any(|search| self.text.starts_with(search))
    }
}

/// A mistake in a page.
#[derive(Debug, thiserror::Error)]
#[error("{line}: {message}")]
pub struct ParseError {
    line: usize,
    message: String,
}

/// A line of the page, with its number.
type Line<'a> = (usize, &'a str);

/// A comment that applies to the next block.
enum Directive {
    Rules(Rules),
    File(String),
}

/// The parts of a page that have been read so far.
#[derive(Default)]
struct Parser {
    metadata: Option<Metadata>,
    directive: Option<Directive>,
    prose: String,
    steps: Vec<Step>,
}

/// Parses a page. Mistakes are errors, so that a misspelt rule cannot silently weaken a test.
pub fn parse(name: &str, text: &str) -> Result<Tutorial, ParseError> {
    // Some editors start a file with a byte order mark.
    let text = text.trim_start_matches('\u{feff}');
    let mut parser = Parser::default();
    let mut lines = (1..).zip(text.lines());
    while let Some(line) = lines.next() {
        parser.read(line, &mut lines).map_err(|message| ParseError { line: line.0, message })?;
    }
    let missing = |part: &str| ParseError { line: 1, message: format!("the page has no {part}") };
    let metadata = parser.metadata.ok_or_else(|| missing("`<!-- tutorial` comment"))?;
    let title = text.lines().find_map(|line| line.strip_prefix("# "));
    let title = title.ok_or_else(|| missing("title"))?.to_owned();
    if parser.steps.is_empty() {
        return Err(missing("`console` block"));
    }
    let epilogue = parser.prose.trim().to_owned();
    Ok(Tutorial { name: name.to_owned(), title, metadata, steps: parser.steps, epilogue })
}

impl Parser {
    /// Reads `line`, and also the rest of the block or comment that it opens.
    fn read<'a>(
        &mut self,
        (number, line): Line<'a>,
        rest: &mut impl Iterator<Item = Line<'a>>,
    ) -> Result<(), String> {
        let trimmed = line.trim();
        let comment = |key: &str| trimmed.strip_prefix(key)?.strip_suffix("-->").map(str::trim);
        if trimmed.starts_with("```") {
            let language = trimmed.trim_start_matches('`');
            let fence = &trimmed[..trimmed.len() - language.len()];
            return self.read_block(number, language, &take_until(fence, indentation(line), rest)?);
        } else if self.directive.is_some() && !trimmed.is_empty() {
            return Err("expected a code block after the `step` or `file` comment".to_owned());
        } else if trimmed == "<!-- tutorial" {
            let body = take_until("-->", 0, rest)?;
            self.metadata = Some(Metadata::parse(body.iter().map(|(_, line)| *line))?);
        } else if let Some(rules) = comment("<!-- step:") {
            self.directive = Some(Directive::Rules(Rules::parse(rules)?));
        } else if let Some(path) = comment("<!-- file:") {
            self.directive = Some(Directive::File(path.to_owned()));
        } else if !(trimmed.is_empty() && self.prose.ends_with("\n\n")) {
            self.prose.extend([line, "\n"]);
        }
        Ok(())
    }

    fn read_block(&mut self, line: usize, language: &str, body: &[Line<'_>]) -> Result<(), String> {
        match (self.directive.take(), language) {
            (Some(Directive::File(path)), _) => {
                let text = body.iter().flat_map(|(_, line)| [*line, "\n"]).collect();
                self.push(line, Action::Write { path, text });
            }
            (Some(Directive::Rules(rules)), "console") => self.read_commands(body, rules)?,
            (Some(Directive::Rules(_)), _) => {
                return Err("a `step` comment must be followed by a `console` block".to_owned());
            }
            (None, "console") => self.read_commands(body, Rules::default())?,
            (None, _) => self.prose.extend(body.iter().flat_map(|(_, line)| ["    ", *line, "\n"])),
        }
        Ok(())
    }

    fn read_commands(&mut self, body: &[Line<'_>], rules: Rules) -> Result<(), String> {
        let mut commands: Vec<(usize, Command)> = Vec::new();
        for &(number, line) in body {
            match (commands.last_mut(), line.strip_prefix("$ ")) {
                (Some((_, last)), _) if last.text.ends_with('\\') => last.text.extend(["\n", line]),
                (_, Some(text)) => {
                    let command = Command { text: text.to_owned(), expected: Vec::new(), rules };
                    commands.push((number, command));
                }
                (Some(_), None) if line.trim().is_empty() => {}
                (Some((_, last)), None) => last.expected.push(line.to_owned()),
                (None, None) => return Err("a `console` block must start with `$ `".to_owned()),
            }
        }
        for (line, command) in commands {
            self.push(line, Action::Run(command));
        }
        Ok(())
    }

    fn push(&mut self, line: usize, action: Action) {
        let prose = std::mem::take(&mut self.prose).trim_matches('\n').to_owned();
        self.steps.push(Step { prose, line, action });
    }
}

/// Takes the lines before `end`, and removes up to `indent` spaces from each of them.
fn take_until<'a>(
    end: &str,
    indent: usize,
    lines: &mut impl Iterator<Item = Line<'a>>,
) -> Result<Vec<Line<'a>>, String> {
    let mut body = Vec::new();
    for (number, line) in lines {
        if line.trim() == end {
            return Ok(body);
        }
        body.push((number, &line[indentation(line).min(indent)..]));
    }
    Err(format!("the closing {end} is missing"))
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}
