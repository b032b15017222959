-- Navigates as a user does, and writes the outcome of each step to ~/report.
local report = {}

local function wait(what, condition)
  assert(vim.wait(120000, condition, 20), 'timed out waiting for ' .. what)
end

local function short_name(buffer)
  return vim.api.nvim_buf_get_name(buffer):match('[^/]+/[^/]+$')
end

local function wait_for_client()
  wait('the language server', function()
    local clients = vim.lsp.get_clients and vim.lsp.get_clients({ bufnr = 0 }) or vim.lsp.buf_get_clients(0)
    local _, client = next(clients)
    return client ~= nil and client.initialized == true
  end)
end

local function list(what, request)
  wait_for_client()
  local window = vim.api.nvim_get_current_win()
  vim.fn.setqflist({})
  request()
  wait(what, function() return #vim.fn.getqflist() > 0 end)
  for _, item in ipairs(vim.fn.getqflist()) do
    -- Neovim 0.12 ignores the column of a symbol whose file is not loaded.
    local column = what == 'symbols' and '' or ':' .. item.col
    table.insert(report, ('%s: %s:%d%s'):format(what, short_name(item.bufnr), item.lnum, column))
  end
  vim.api.nvim_set_current_win(window)
end

local function jump(name)
  wait_for_client()
  local before = vim.api.nvim_get_current_buf()
  vim.fn.search(name, 'c')
  vim.lsp.buf.definition()
  wait(name, function() return vim.api.nvim_get_current_buf() ~= before end)
  local mode = vim.bo.readonly and 'read-only' or 'writable'
  local rest = vim.fn.getline('.'):sub(vim.fn.col('.'))
  table.insert(report, ('definition: %s, %s: %s'):format(short_name(0), mode, rest))
end

local ok, problem = pcall(function()
  wait_for_client()
  vim.api.nvim_buf_set_lines(0, 0, 0, false, { '// Not saved.', '' })
  vim.fn.search('ChargeCard')
  list('references', function() vim.lsp.buf.references({ includeDeclaration = false }) end)
  jump('ChargeCard')
  jump('Audit')
  list('symbols', function() vim.lsp.buf.workspace_symbol('greet') end)
end)
if not ok then table.insert(report, problem) end
vim.fn.writefile(report, vim.env.HOME .. '/report')
vim.cmd('qall!')
