//! Rewrites bulk memory instructions (fill, copy and init) into loops of small chunks before
//! compilation. Wasmtime cannot interrupt such an instruction, and one can take a third of a
//! second.
//!
//! All other bytes and all function indices are unchanged, and the result is validated like any
//! other component. An out-of-bounds range now traps after some chunks have been written, rather
//! than before. This is unobservable, because a trap destroys the instance.

use wasm_encoder::{BlockType, CodeSection, Encode, InstructionSink, ValType};
use wasmparser::{
    BinaryReader, BinaryReaderError, CodeSectionReader, CompositeInnerType, FunctionBody,
    FunctionSectionReader, Operator, Parser, TypeSectionReader,
};

/// Chunk size in bytes. A chunk takes 0.3 ms if none of its pages have been touched before.
pub(super) const STEP: i32 = 256 << 10;

const HEADER_BYTES: usize = 8;
/// IDs of the component sections that contain a nested module or component.
const NESTED: [u8; 2] = [1, 4];
/// IDs of the core module sections.
const TYPES: u8 = 1;
const FUNCTIONS: u8 = 3;
const CODE: u8 = 10;

/// Rewrites a component or module so that its bulk memory instructions run in chunks.
pub(super) fn in_steps(wasm: &[u8]) -> Result<Vec<u8>, BinaryReaderError> {
    let (mut reader, is_module) = (BinaryReader::new(wasm, 0), Parser::is_core_wasm(wasm));
    let mut out = reader.read_bytes(HEADER_BYTES)?.to_vec();
    // Parameter counts, indexed by type and by function.
    let (mut types, mut functions) = (Vec::new(), Vec::new());
    while !reader.eof() {
        let (id, len) = (reader.read_u8()?, reader.read_var_u32()?);
        let bytes = reader.read_bytes(len as usize)?;
        let section = BinaryReader::new(bytes, 0);
        out.push(id);
        match (is_module, id) {
            (false, _) if NESTED.contains(&id) => {
                in_steps(bytes)?.encode(&mut out);
                continue;
            }
            (true, TYPES) => {
                for group in TypeSectionReader::new(section)? {
                    types.extend(group?.types().map(|it| match &it.composite_type.inner {
                        CompositeInnerType::Func(function) => function.params().len() as u32,
                        _ => 0,
                    }));
                }
            }
            (true, FUNCTIONS) => {
                for index in FunctionSectionReader::new(section)? {
                    functions.push(types.get(index? as usize).copied().unwrap_or(0));
                }
            }
            (true, CODE) => {
                let mut code = CodeSection::new();
                for (at, body) in CodeSectionReader::new(section)?.into_iter().enumerate() {
                    code.raw(&function(&body?, functions.get(at).copied().unwrap_or(0))?);
                }
                code.encode(&mut out);
                continue;
            }
            _ => {}
        }
        bytes.encode(&mut out);
    }
    Ok(out)
}

/// Rewrites a function body. Adds three locals if it contains a bulk instruction to split.
fn function(body: &FunctionBody<'_>, num_parameters: u32) -> Result<Vec<u8>, BinaryReaderError> {
    let (bytes, base) = (body.as_bytes(), body.range().start);
    let mut locals = body.get_locals_reader()?;
    let (num_groups, groups_at) = (locals.get_count(), locals.original_position() - base);
    let mut num_locals = num_parameters;
    for _ in 0..num_groups {
        num_locals = num_locals.saturating_add(locals.read()?.0);
    }
    let mut copied = locals.original_position() - base;
    let mut out = Vec::new();
    // Declare three extra `i32` locals after the existing ones, so that no index changes.
    num_groups.saturating_add(1).encode(&mut out);
    out.extend(&bytes[groups_at..copied]);
    3u32.encode(&mut out);
    ValType::I32.encode(&mut out);

    let (mut operators, mut is_short, mut is_changed) =
        (body.get_operators_reader()?, false, false);
    while !operators.eof() {
        let (operator, start) = operators.read_with_offset()?;
        let is_bulk = matches!(
            operator,
            Operator::MemoryFill { .. } | Operator::MemoryCopy { .. } | Operator::MemoryInit { .. }
        );
        if is_bulk && !is_short {
            let (start, end) = (start - base, operators.original_position() - base);
            out.extend(&bytes[copied..start]);
            steps(&mut out, &operator, &bytes[start..end], num_locals.min(u32::MAX - 2));
            (copied, is_changed) = (end, true);
        }
        // The length is the last operand, so a small constant just before a bulk instruction means
        // that it needs no loop.
        is_short = matches!(operator, Operator::I32Const { value: 0..=STEP });
    }
    out.extend(&bytes[copied..]);
    Ok(if is_changed { out } else { bytes.to_vec() })
}

/// Emits the loop that replaces the instruction `encoded`. Its operands are held in the three
/// locals starting at `first`.
fn steps(out: &mut Vec<u8>, operator: &Operator<'_>, encoded: &[u8], first: u32) {
    // The emitted code, where `op` is the original instruction:
    //
    //   while len > STEP {
    //       len -= STEP
    //       if is_copy && to > from { op(to + len, from + len, STEP) }
    //       else { op(to, from, STEP); to += STEP; from += STEP }
    //   }
    //   op(to, from, len)
    //
    // For a fill, `from` holds the byte value and is not advanced.
    let (to, from, len) = (first, first + 1, first + 2);
    let (is_fill, is_copy) = (
        matches!(operator, Operator::MemoryFill { .. }),
        matches!(operator, Operator::MemoryCopy { .. }),
    );
    let mut code = InstructionSink::new(out);
    code.local_set(len).local_set(from).local_set(to);
    code.local_get(len).i32_const(STEP).i32_gt_u().if_(BlockType::Empty).loop_(BlockType::Empty);
    code.local_get(len).i32_const(STEP).i32_sub().local_set(len);
    if is_copy {
        // The ranges may overlap, so a copy to a higher address must start with the last chunk.
        code.local_get(to).local_get(from).i32_gt_u().if_(BlockType::Empty);
        code.local_get(to).local_get(len).i32_add().local_get(from).local_get(len).i32_add();
        code.i32_const(STEP);
        out.extend(encoded);
        InstructionSink::new(out).else_();
    }
    InstructionSink::new(out).local_get(to).local_get(from).i32_const(STEP);
    out.extend(encoded);
    let mut code = InstructionSink::new(out);
    code.local_get(to).i32_const(STEP).i32_add().local_set(to);
    if !is_fill {
        code.local_get(from).i32_const(STEP).i32_add().local_set(from);
    }
    if is_copy {
        code.end();
    }
    code.local_get(len).i32_const(STEP).i32_gt_u().br_if(0).end().end();
    code.local_get(to).local_get(from).local_get(len);
    out.extend(encoded);
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasmtime::{Engine, Instance, Module, Store};

    #[test]
    fn steps_leave_the_memory_as_the_instruction_does() {
        let data: String = (0..3 * STEP).map(|at| char::from(b'A' + (at % 23) as u8)).collect();
        let functions = ["memory.fill", "memory.copy", "memory.init $data"].map(|it| {
            format!(
                r#"(func (export "{it}") (param i32 i32 i32) (local f64 f64) (local $kept i32)
                  (local.set $kept (i32.const 7)) ({it} (local.get 0) (local.get 1) (local.get 2))
                  (i32.store (i32.const 0) (i32.add (local.get $kept) (local.get 2))))"#
            )
        });
        let text = format!(
            r#"(module (memory (export "memory") 16) (data (i32.const 9) "{data}") (data $data "{data}") {})"#,
            functions.concat()
        );
        let (engine, whole) = (Engine::default(), wat::parse_str(text).unwrap());
        let stepping = in_steps(&whole).unwrap();
        assert!(stepping.len() > whole.len());
        let modules = [whole, stepping].map(|it| Module::from_binary(&engine, &it).unwrap());
        let (places, mut num_traps) = ([0, 5, STEP + 1, 4 * STEP, -STEP], 0);
        for name in ["memory.fill", "memory.copy", "memory.init $data"] {
            for (to, from) in places.into_iter().flat_map(|to| places.map(|from| (to, from))) {
                for len in [0, STEP, STEP + 1, 2 * STEP, 3 * STEP - 5, 4 * STEP, -1] {
                    let [expected, got] = modules.each_ref().map(|module| {
                        let mut store = Store::new(&engine, ());
                        let instance = Instance::new(&mut store, module, &[]).unwrap();
                        let call = instance.get_typed_func::<_, ()>(&mut store, name).unwrap();
                        call.call(&mut store, (to, from, len)).ok()?;
                        Some(instance.get_memory(&mut store, "memory")?.data(&store).to_vec())
                    });
                    assert!(expected == got, "{name} {to} {from} {len}");
                    num_traps += usize::from(got.is_none());
                }
            }
        }
        assert!((100..450).contains(&num_traps), "{num_traps} of 525");
    }
}
